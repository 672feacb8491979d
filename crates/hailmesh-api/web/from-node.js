/** @param {string} text */
export const fromNode = text => text;
/** @param {string} text @param {string} [code] */
export const explained = (text, code) => ({ text, english: code && "" });
/** @param {string} text @param {string} code */
export const noteCode = (text, code) => text + code;
