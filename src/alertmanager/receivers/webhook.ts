/** The keys of `webhook_configs`. */

import { duration, integer, nested, required, secretUrl, shape } from "./fields.ts";
import { HTTP_CONFIG } from "./http-config.ts";

export const webhook = {
  sendResolved: true,
  shape: shape(
    {
      url: required(secretUrl),
      max_alerts: integer,
      timeout: duration(),
      http_config: nested(HTTP_CONFIG),
    },
    ({ max_alerts }, map) => {
      if (max_alerts < 0) map.fail("must not be negative", "max_alerts");
    },
  ),
};
