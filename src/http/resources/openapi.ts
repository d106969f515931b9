/** `/openapi.json`: the OpenAPI document. */

import { openApiDocument } from "#api/openapi.ts";
import { route } from "../route.ts";

export const openapi = [
  route("GET /openapi.json", (_, { version }) => openApiDocument(version.api)),
];
