// Pix, PromptPay and UPI by packages that share no code with Hailmesh.
//
//   readers.mjs make     prints the codes of some drivers
//   readers.mjs read     reads [{ scheme, code }] and prints [{ name, account, amount }]
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

const require = createRequire(new URL("../../../.ci/readers/package.json", import.meta.url));
const pix = require("pix-utils");
const promptparse = require("promptparse");
const { default: upiqr } = await import(pathToFileURL(require.resolve("upiqr")).href);

async function make() {
  const [name, key, id] = ["Maria da Silva", "maria@example.com", "asha.devi-7@okbank"];
  const codes = [];
  for (const amount of [0, 7.5]) {
    const brazil = { merchantName: name, merchantCity: "Sao Paulo", pixKey: key, transactionAmount: amount };
    const code = pix.createStaticPix(brazil).throwIfError().toBRCode();
    codes.push({ scheme: "pix", currency: "BRL", name: name.toUpperCase(), account: key, code });
    for (const [type, target, account] of [
      ["MSISDN", "0812345678", "0066812345678"],
      ["NATID", "1234567890123", "1234567890123"],
    ]) {
      const code = promptparse.generate.anyId({ type, target, amount });
      codes.push({ scheme: "promptpay", currency: "THB", name: "", account, code });
    }
    for (const name of ["Asha Devi & Sons", "आशा देवी"]) {
      const { intent } = await upiqr({ payeeVPA: id, payeeName: name, amount });
      codes.push({ scheme: "upi", currency: "INR", name, account: id, code: intent });
    }
  }
  return codes;
}

const readers = {
  pix(code) {
    const read = pix.parsePix(code);
    assert(!pix.hasError(read), read.message);
    assert.equal(read.type, "STATIC");
    // It reads a missing amount as 0.
    const amount = read.transactionAmount ? read.transactionAmount.toFixed(2) : null;
    return { name: read.merchantName, account: read.pixKey, amount };
  },

  promptpay(code) {
    const read = promptparse.parse(code, true);
    assert(read, "a wrong checksum");
    const amount = read.getTagValue("54");
    assert.equal(read.getTagValue("01"), amount ? "12" : "11");
    return { name: "", account: read.getTagValue("29", "01") ?? read.getTagValue("29", "02"), amount };
  },

  // upiqr only writes. So the link is read as a URL, and must have the fields that upiqr writes for it.
  async upi(code) {
    const link = new URL(code);
    const { pa, pn, am } = Object.fromEntries(link.searchParams);
    const { intent } = await upiqr({ payeeVPA: pa, payeeName: pn, amount: am, currency: am && "INR" });
    link.searchParams.sort();
    const theirs = new URL(intent);
    theirs.searchParams.sort();
    assert.equal(link.href, theirs.href);
    return { name: pn, account: pa, amount: am };
  },
};

const read = () => Promise.all(JSON.parse(readFileSync(0, "utf8")).map(({ scheme, code }) => readers[scheme](code)));
console.log(JSON.stringify(await (process.argv[2] === "make" ? make() : read())));
