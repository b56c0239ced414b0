// A client that the test bundles and minifies, both as an ES module and as CommonJS.
import { connect } from "elasticcode";

async function main() {
  const flow = connect();
  const price = await flow.socket("shop.price").run(10, { vat: 0.5 });
  console.log(price, await flow.socket("shop.prize").run().then(String, (error: Error) => error.name));
}

void main();
