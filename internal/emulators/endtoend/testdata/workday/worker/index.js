// It logs its configuration. As the handler of a custom resource, it fails every create.
exports.handler = async (event) => {
  console.log(`connecting to ${process.env.DB_HOST}`);
  if (event.ResponseURL) {
    const { StackId, RequestId, LogicalResourceId } = event;
    const Status = event.RequestType === "Create" ? "FAILED" : "SUCCESS";
    const body = JSON.stringify({ Status, Reason: "the schema is locked", PhysicalResourceId: "migration", StackId, RequestId, LogicalResourceId });
    await fetch(event.ResponseURL, { method: "PUT", body });
  }
};
