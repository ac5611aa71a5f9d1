// Stands in for Auth0: runs the Action on the event from standard input, and prints what Auth0 would log.

const { readFileSync } = require("node:fs");
const { onExecuteCustomPhoneProvider } = require("../../../cluster/examples/auth0_action.js");

const notification = {
  drop: (reason) => console.log(`drop: ${reason}`),
  retry: (reason) => console.log(`retry: ${reason}`),
};
// Work that the Action does not await must not count.
onExecuteCustomPhoneProvider(JSON.parse(readFileSync(0, "utf8")), { notification }).then(() => process.exit());
