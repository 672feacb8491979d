// A Hailmesh rider on js-libp2p, which follows docs/own-rider.md: it takes one ride, and writes the receipt.
//
// It is for practice. It keeps no journal, so after a crash it cannot end a ride that it has signed for.

import { randomBytes, randomInt } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import { generateKeyPair, publicKeyFromRaw } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import { peerIdFromPublicKey } from "@libp2p/peer-id";
import { ping } from "@libp2p/ping";
import { tcp } from "@libp2p/tcp";
import { webSockets } from "@libp2p/websockets";
import { multiaddr } from "@multiformats/multiaddr";
import { greatCircleDistance, latLngToCell } from "h3-js";
import { createLibp2p } from "libp2p";
import { ATTACHMENT, FRAME, KIND, Network, PURPOSE } from "./wire.js";
import { commitment, decode, encode, hash, opening, readFrame, same, utf8, writeFrame } from "./wire.js";

/** @typedef {import("./wire.js").Frame} Frame */
/** @typedef {import("./wire.js").Statement} Statement */

const PROTOCOL = "/hailmesh/match/1";
const ON_CIRCUITS = { runOnLimitedConnection: true };
const REQUEST_TTL_MS = 15_000;
const PATIENCE_MS = 120_000;
const REDIAL_MS = 3000;
const [HAS_PASSENGER, HAS_TAXIMETER] = [0x005e, 0x0061];
const [STATE_FIRM, REASON_UNKNOWN, REASON_BAD, NOTE_TEXT] = [4, 4, 12, 2];

if (process.argv.length !== 7) {
  console.error("usage: node rider.js NETWORK RELAY FROM TO RECEIPT");
  process.exit(2);
}
const [networkName, relay, fromText, toText, receiptFile] = process.argv.slice(2);
const [from, to] = [fromText, toText].map(place => place.split(",").map(Number));
const dist = Math.ceil(1.3 * greatCircleDistance(from, to, "m"));
const rideTime = Math.round((dist / 20_000) * 3_600_000);
const network = new Network(networkName);
const [peerKey, rideKey] = [await generateKeyPair("Ed25519"), await generateKeyPair("Ed25519")];

/** @type {(place: number[], resolution: number) => bigint} */
const cell = ([lat, lon], resolution) => BigInt(`0x${latLngToCell(lat, lon, resolution)}`);
/** @type {(place: number[]) => number[]} */
const e7 = place => place.map(degrees => Math.round(degrees * 1e7));
/** @type {(key: Uint8Array) => string} */
const peerOf = key => peerIdFromPublicKey(publicKeyFromRaw(key)).toString();
/** @type {(statement: Statement, attachments?: Frame["attachments"]) => Frame} */
const frameOf = (statement, attachments) => ({ code: FRAME.STATEMENT, payload: statement.bytes, attachments });

/** @param {any[]} tariff */
function fareBy(tariff) {
  const [base, perKm, perMin, minimum] = tariff.slice(1);
  const subtotal = base + Math.round((perKm * dist) / 1000) + Math.round((perMin * rideTime) / 60_000);
  return Math.max(minimum, Math.round((subtotal * tariff[10]) / 1000));
}

/** All that the rider says to one driver. */
class Ride {
  secret = randomBytes(16);
  code = String(randomInt(1_000_000)).padStart(6, "0");
  wrongCodes = new Set();
  contact = opening([utf8("Example"), utf8(""), utf8("")]);
  pickup = opening([...e7(from), commitment(PURPOSE.CONTACT, this.contact), peerKey.publicKey.raw]);
  drop = opening([...e7(to), utf8("")]);
  /** @type {Map<number, Statement>} The latest statement of each kind, of either side. */
  said = new Map();
  /** @type {Uint8Array | undefined} */
  agreementId;
  /** @type {Uint8Array | undefined} */
  lastHeard;
  wake = () => {};

  /** @param {Statement} offer */
  constructor(offer) {
    this.offer = offer;
    const driver = peerOf(offer.signer);
    // A single driver can stand in for the relay.
    const here = relay.endsWith(driver) ? relay : `${relay}/p2p-circuit/p2p/${driver}`;
    /** @type {Uint8Array[]} In a town with many relays, the car may be at another one. */
    const named = offer.body[11] ?? [];
    this.addresses = [here, ...named.map(bytes => `${multiaddr(bytes).toString()}/p2p/${driver}`)];
    this.said.set(offer.kind, offer);
    this.fare = fareBy(offer.body[9]);
    this.maxFare = Math.ceil(this.fare * 1.25);
  }

  /** @type {(kind: number, fields: unknown[]) => Promise<Statement>} Sends a statement, and takes the answer. */
  send = async (kind, fields) => {
    const statement = await network.sign(rideKey, kind, this.offer.signer, fields);
    this.said.set(kind, statement);
    const answer = await exchange(this.addresses, frameOf(statement));
    if (answer.code === FRAME.REFUSED) throw new Error(`the driver refuses, for reason ${answer.payload?.[0]}`);
    const said = await this.take(answer);
    if (said?.kind === KIND.REJECT) throw new Error(`the driver rejects, for reason ${said.body[3]}`);
    return statement;
  };

  /** @param {Frame} frame Its statements must be the driver's. Returns the first. */
  async take({ code, payload, attachments = [] }) {
    const attached = attachments.filter(([type]) => type === ATTACHMENT.STATEMENT).map(([, bytes]) => bytes);
    const envelopes = code === FRAME.STATEMENT && payload ? [payload, ...attached] : [];
    const statements = await Promise.all(envelopes.map(bytes => network.verify(bytes)));
    for (const statement of statements) {
      const isForUs = same(statement.signer, this.offer.signer) && same(statement.body[0], rideKey.publicKey.raw);
      if (!isForUs) throw new Error("a statement of another ride");
      console.log(`the driver sends ${Object.entries(KIND).find(([, kind]) => kind === statement.kind)?.[0]}`);
      this.said.set(statement.kind, statement);
      if (![KIND.STATUS, KIND.NOTE].includes(statement.kind)) this.lastHeard = statement.id;
    }
    this.wake();
    return statements.at(0);
  }

  /** @type {(kind: number, ms?: number) => Promise<Statement>} Waits for a statement of the driver. */
  hear = async (kind, ms = 3_600_000) => {
    const deadline = sleep(ms, "late", { ref: false });
    for (;;) {
      const statement = this.said.get(kind);
      if (statement) return statement;
      if (this.said.has(KIND.REJECT) || this.said.has(KIND.VOID)) throw new Error("the driver says no");
      const news = new Promise(resolve => (this.wake = () => resolve("news")));
      if ((await Promise.race([news, deadline])) === "late") throw new Error("the driver is silent");
    }
  };

  /** The openings that are due: each place and name is shown only when the driver needs it. */
  openings(isBoarding = this.said.has(KIND.BOARDED)) {
    /** @type {import("./wire.js").Attachment[]} */
    const due = [[ATTACHMENT.PICKUP, this.pickup]];
    if (isBoarding || this.said.has(KIND.ARRIVED)) due.push([ATTACHMENT.CONTACT, this.contact]);
    if (isBoarding) due.push([ATTACHMENT.DROP, this.drop], [ATTACHMENT.SECRET, this.secret]);
    return due;
  }

  /** @type {(frame: Frame) => Promise<Frame>} Answers an exchange that the driver has opened. */
  answer = async frame => {
    const statement = await this.take(frame);
    const confirm = this.said.get(KIND.CONFIRM);
    if (!statement || !confirm) return { code: FRAME.NONE };
    if (statement.kind === KIND.STATUS) {
      const entry = [this.agreementId, STATE_FIRM, confirm.id, this.lastHeard];
      const status = await network.sign(rideKey, KIND.STATUS, statement.signer, [
        randomBytes(16),
        statement.body[2],
        [entry],
      ]);
      return frameOf(status, this.openings());
    }
    if (statement.kind !== KIND.BOARD_ASK) return { code: FRAME.NONE, attachments: this.openings() };
    const typed = Buffer.from(statement.body[3]).toString();
    if (typed === this.code && this.wrongCodes.size < 3) return { code: FRAME.NONE, attachments: this.openings(true) };
    this.wrongCodes.add(typed);
    return { code: FRAME.REFUSED, payload: Uint8Array.of(REASON_BAD) };
  };

  /** Asks the car, and returns its ACCEPT. Nothing binds the rider yet. */
  async request() {
    const [slot, vehicleClass] = this.offer.body.slice(5);
    const trip = [cell(from, 9), cell(to, 7), dist, rideTime, 1, vehicleClass, 0, this.maxFare, REQUEST_TTL_MS];
    const request = await this.send(KIND.REQUEST, [this.offer.id, slot, 0, 1, randomBytes(16), ...trip]);
    const accept = await this.hear(KIND.ACCEPT, REQUEST_TTL_MS);
    if (!same(accept.body[2], request.id) || accept.body[9] > this.fare) throw new Error("an ACCEPT does not fit");
    this.agreementId = hash("hailmesh-agreement-v1", request.id, accept.id);
    return accept;
  }

  /** This rider does not listen, so the driver reaches it only on a connection that the rider has dialled. */
  async stayConnected() {
    while (node.status === "started") {
      await connect(this.addresses).catch(error => console.log(`the driver is out of reach: ${error.message}`));
      await sleep(REDIAL_MS, undefined, { ref: false });
    }
  }

  /** @param {Statement} accept Confirms it, rides, signs the bill, and returns the receipt. */
  async finish(accept) {
    const places = [commitment(PURPOSE.PICKUP, this.pickup), commitment(PURPOSE.DROP, this.drop)];
    const boardHash = hash("hailmesh-board-v1", this.secret);
    await this.send(KIND.CONFIRM, [accept.id, this.agreementId, 0, [0], ...places, boardHash]);
    void this.stayConnected();
    await this.hear(KIND.ACK, REQUEST_TTL_MS);
    console.log(`firm: the fare is ${accept.body[9]} minor units, and the boarding code ${this.code}`);
    await this.hear(KIND.ARRIVED);
    await this.send(KIND.NOTE, [this.agreementId, 0, NOTE_TEXT, utf8(`My code is ${this.code}`)]);
    const bill = await this.hear(KIND.COMPLETE);
    const [total, amended] = bill.body.slice(9);
    if (amended || total > this.maxFare) throw new Error(`a bill of ${total} needs a person's consent`);
    await this.send(KIND.COSIGN, [this.agreementId, accept.id, bill.id, 0, total]);
    console.log(`signed: ${total} minor units`);
    const { DRIVER_OFFER, REQUEST, ACCEPT, CONFIRM, ACK, ARRIVED, BOARDED, COMPLETE, COSIGN } = KIND;
    const kinds = [DRIVER_OFFER, REQUEST, ACCEPT, CONFIRM, ACK, ARRIVED, BOARDED, COMPLETE, COSIGN];
    return encode([1, utf8(network.name), kinds.flatMap(kind => this.said.get(kind)?.bytes ?? [])]);
  }
}

const node = await createLibp2p({
  privateKey: peerKey,
  transports: [tcp(), webSockets(), circuitRelayTransport()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), ping: ping() },
});
/** @type {Ride | undefined} */
let ride;

/** @type {import("@libp2p/interface").StreamHandler} */
async function onExchange(stream, { remotePeer }) {
  const frame = await readFrame(stream);
  const isDriver = ride && remotePeer.toString() === peerOf(ride.offer.signer);
  const answer = isDriver ? await ride?.answer(frame) : undefined;
  await writeFrame(stream, answer ?? { code: FRAME.REFUSED, payload: Uint8Array.of(REASON_UNKNOWN) });
}

/**
 * @param {string[]} addresses of one peer, which are tried in turn
 * @returns {Promise<import("@libp2p/interface").Connection>}
 */
async function connect([address, ...others]) {
  // js-libp2p would dial a circuit anew each time, and a node closes the earlier connection then.
  const known = node.getConnections().find(({ remotePeer }) => address.endsWith(remotePeer.toString()));
  if (known) return known;
  const dial = node.dial(multiaddr(address));
  return others.length ? dial.catch(() => connect(others)) : dial;
}

/** @type {(addresses: string[], frame: Frame) => Promise<Frame>} */
async function exchange(addresses, frame) {
  const connection = await connect(addresses);
  const stream = await connection.newStream(PROTOCOL, ON_CIRCUITS);
  const [answer] = await Promise.all([readFrame(stream), writeFrame(stream, frame)]);
  return answer;
}

/** The free cars near the pickup, the nearest first. */
async function freeCars() {
  const { code, payload } = await exchange([relay], { code: FRAME.NEAR, payload: encode([1, cell(from, 7), 0]) });
  const envelopes = code === FRAME.OFFERS && payload ? decode(payload) : [];
  const offers = await Promise.all(envelopes.map(bytes => network.verify(bytes)));
  /** @type {(extension: [number]) => boolean} */
  const isObstacle = ([id]) => id === HAS_PASSENGER || id === HAS_TAXIMETER || id >= 0x8000;
  return offers.filter(({ kind, body }) => {
    const [, issued, ttl, status] = body;
    return kind === KIND.DRIVER_OFFER && status === 1 && Date.now() < issued + ttl && !body[16]?.some(isObstacle);
  });
}

/** Asks one car after the other, and rides with the first that accepts. */
async function takeRide() {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await sleep(3000)) {
    for (const offer of await freeCars()) {
      ride = new Ride(offer);
      const accept = await ride.request().catch(error => console.log(`another car is needed: ${error.message}`));
      if (accept) return ride.finish(accept);
    }
  }
  throw new Error("no car has accepted");
}

await node.handle(PROTOCOL, onExchange, ON_CIRCUITS);
await writeFile(receiptFile, await takeRide());
console.log(`check it with: hailmesh verify ${receiptFile}`);
await node.stop();
