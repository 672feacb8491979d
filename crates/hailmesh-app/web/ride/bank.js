// A bank's code as both sides see it.
import { t } from "../say.js";
import { h } from "../view.js";

/** @import { PayeeJson } from "../schema.js" */

/** @type {Record<string, string | undefined>} */
const SCHEME_NAMES = { qris: "QRIS", pix: "Pix", promptpay: "PromptPay", upi: "UPI", sepa: "SEPA" };
/** The white border that a scanner needs, in modules (ISO/IEC 18004). */
const QUIET_ZONE_MODULES = 4;

/**
 * Whom a code pays.
 * @param {PayeeJson} payee
 */
export const payeeLines = ({ scheme, name, account }) =>
  h(
    "p",
    { class: "payee" },
    h("b", null, h("bdi", null, name || account || t("The code names no payee"))),
    " ",
    h("small", null, SCHEME_NAMES[scheme] ?? t("Other code"), name && account && [" · ", h("bdi", null, account)]),
  );

/**
 * Black on white in every theme, as scanners expect it. Nothing for a text that no app scans.
 * @param {{ qr: string[] }} code
 */
export function qrCode({ qr }, label = t("QR code for the payment")) {
  if (!qr.length) return null;
  const size = qr.length + 2 * QUIET_ZONE_MODULES;
  const runs = qr.flatMap((row, y) =>
    [...row.matchAll(/1+/g)].map(({ index, 0: { length } }) => `M${index} ${y}h${length}v1h-${length}z`),
  );
  return h(
    "svg",
    { class: "bank-code", viewBox: `0 0 ${size} ${size}`, role: "img", "aria-label": label },
    h("rect", { width: size, height: size, fill: "#fff" }),
    h("path", { d: runs.join(""), fill: "#000", transform: `translate(${QUIET_ZONE_MODULES} ${QUIET_ZONE_MODULES})` }),
  );
}
