// The functions of test_nodejs.py. The variable MODULE selects them, because some libraries load slowly.
module.exports = require(`./${process.env.MODULE}.js`);
