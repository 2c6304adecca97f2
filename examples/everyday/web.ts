// APIs, distributions and DNS.

import { join } from "node:path";
import {
  aws_apigateway as apigateway,
  aws_apigatewayv2 as apigatewayv2,
  aws_appsync as appsync,
  aws_cloudfront as cloudfront,
  Duration,
  aws_s3_deployment as deployment,
  aws_apigatewayv2_integrations as integrations,
  aws_cloudfront_origins as origins,
  RemovalPolicy,
  aws_route53 as route53,
  aws_s3 as s3,
  aws_route53_targets as targets,
} from "aws-cdk-lib";
import { type Apps, handler, zone } from "./parts";

export const web: Apps = {
  "rest-api"(stack, { changed }) {
    const api = new apigateway.RestApi(stack, "Api");
    const orders = api.root.addResource("orders");
    const integration = new apigateway.LambdaIntegration(handler(stack, "Orders"));
    orders.addMethod("GET", integration);
    if (changed) {
      orders.addResource("{id}").addMethod("GET", integration);
    }
  },

  "http-api"(stack, { changed }) {
    const api = new apigatewayv2.HttpApi(stack, "Api", {
      corsPreflight: { allowOrigins: [changed ? "https://shop.example" : "*"] },
    });
    const methods = changed ? [apigatewayv2.HttpMethod.GET, apigatewayv2.HttpMethod.POST] : [apigatewayv2.HttpMethod.GET];
    api.addRoutes({
      path: "/orders",
      methods,
      integration: new integrations.HttpLambdaIntegration("Orders", handler(stack, "Orders")),
    });
  },

  "websocket-api"(stack, { changed }) {
    const route = (id: string) => ({ integration: new integrations.WebSocketLambdaIntegration(id, handler(stack, id)) });
    const webSocketApi = new apigatewayv2.WebSocketApi(stack, "Chat", { connectRouteOptions: route("Connect") });
    new apigatewayv2.WebSocketStage(stack, "Live", { webSocketApi, stageName: "live", autoDeploy: true });
    if (changed) {
      webSocketApi.addRoute("send", route("Send"));
    }
  },

  "graphql-api"(stack, { changed }) {
    const api = new appsync.GraphqlApi(stack, "Api", {
      name: "shop",
      definition: appsync.Definition.fromFile(join(__dirname, "shop.graphql")),
      authorizationConfig: { defaultAuthorization: { authorizationType: appsync.AuthorizationType.IAM } },
    });
    const source = api.addLambdaDataSource("Orders", handler(stack, "Resolve"));
    for (const fieldName of changed ? ["order", "orders"] : ["order"]) {
      source.createResolver(fieldName, { typeName: "Query", fieldName });
    }
  },

  "static-site"(stack, { changed }) {
    const bucket = new s3.Bucket(stack, "Site", { autoDeleteObjects: true, removalPolicy: RemovalPolicy.DESTROY });
    const distribution = new cloudfront.Distribution(stack, "Cdn", {
      defaultBehavior: { origin: origins.S3BucketOrigin.withOriginAccessControl(bucket) },
      errorResponses: changed ? [{ httpStatus: 404, responseHttpStatus: 200, responsePagePath: "/index.html" }] : undefined,
    });
    const sources = [deployment.Source.data("index.html", changed ? "<h1>Sale</h1>" : "<h1>Shop</h1>")];
    new deployment.BucketDeployment(stack, "Upload", { sources, destinationBucket: bucket, distribution });
  },

  // The edge locations read from the old bucket until the change has reached them all.
  "distribution-new-origin"(stack, { changed }) {
    const bucket = new s3.Bucket(stack, changed ? "Green" : "Blue");
    new cloudfront.Distribution(stack, "Cdn", {
      defaultBehavior: { origin: origins.S3BucketOrigin.withOriginAccessControl(bucket) },
    });
  },

  // The name must point at the server until the distribution has reached the edge locations.
  "dns-to-distribution"(stack, { changed }) {
    let target = route53.RecordTarget.fromIpAddresses("192.0.2.10");
    if (changed) {
      const front = new cloudfront.Distribution(stack, "Cdn", {
        defaultBehavior: { origin: new origins.HttpOrigin("origin.shop.example") },
      });
      target = route53.RecordTarget.fromAlias(new targets.CloudFrontTarget(front));
    }
    new route53.ARecord(stack, "Www", { zone: zone(stack), recordName: "www", target });
  },

  "dns-records"(stack, { changed }) {
    const shop = zone(stack);
    const target = route53.RecordTarget.fromIpAddresses(changed ? "192.0.2.20" : "192.0.2.10");
    new route53.ARecord(stack, "Www", { zone: shop, recordName: "www", target, ttl: Duration.minutes(5) });
    new route53.TxtRecord(stack, "Proof", { zone: shop, recordName: changed ? "_verify" : "_proof", values: ["shop"] });
  },
};
