// Node.js imports this module after tsx and before the app.
import { isMainThread } from "node:worker_threads";
import standby from "./standby.cjs";

if (isMainThread) {
  standby.pause();
}
