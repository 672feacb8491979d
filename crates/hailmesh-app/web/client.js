// The operations of the node's API, with the types that docs/openapi.json gives their answers.
import { Refused, call } from "./api.js";

/** @import { Answers, Code, Point } from "./schema.js" */

/**
 * @typedef {object} Arguments
 * @property {string} [id] what stands for the first `{…}` of the path
 * @property {number} [number] and for its `{number}`
 * @property {Record<string, string | number | boolean | null | undefined>} [query] without those that have no value
 * @property {object} [body]
 * @property {Record<string, string>} [headers]
 */

/**
 * @template {keyof Answers} Operation
 * @param {Operation} operation its method and path, as the document writes them
 * @param {Arguments} [given]
 * @returns {Promise<Answers[Operation]>}
 * @throws {Refused} with the problem that the node names
 */
export function askNode(operation, { id = "", number, query = {}, body, headers } = {}) {
  const [method, path] = operation
    .replace(/\{\w+\}/, encodeURIComponent(id))
    .replace("{number}", String(number))
    .split(" ");
  const pairs = Object.entries(query).flatMap(([name, value]) => (value == null ? [] : [[name, String(value)]]));
  return call(method, pairs.length ? `${path}?${new URLSearchParams(pairs)}` : path, body, headers);
}

/**
 * @param {unknown} error
 * @param {Code} code
 */
export const isRefusal = (error, code) => error instanceof Refused && error.code === code;

/** @param {Point} point */
export const pointParameter = ({ lat, lon }) => `${lat},${lon}`;
