// The time of the node. It is that of the site, and runs on the monotonic clock in between, so that it does not
// matter what the phone's clock shows or when it is set. That clock only hints at sleep, which stops the other.
import { keepOffset, townOf } from "./town.js";

/** Differences up to this are drift. */
const DRIFT_TOLERANCE_MS = 2_000;
/** An answer that took longer says too little about the time. */
const MAX_ROUND_TRIP_MS = 10_000;
/** How long a node that starts or wakes waits for the time before it goes on with a guess. */
const TIME_WAIT_MS = 3_000;
/** How often the phone's clock is looked at, and the pause after a question without an answer. */
const [WATCH_INTERVAL_MS, RETRY_DELAY_MS] = [1_000, 3_000];

/** @param {number} ms */
const pause = ms => new Promise(done => setTimeout(done, ms));

/** What the phone's clock adds to the monotonic one. It changes when the phone sleeps or is set. */
const phoneOrigin = () => Date.now() - performance.now();

export class SiteClock {
  #origin = phoneOrigin();
  #phoneOrigin = this.#origin;
  /** How far the phone's clock has jumped since the last answer, ms. */
  #jumped = 0;
  #isKnown = false;
  /** @type {string[]} */
  #relays = [];
  #report;

  /** @param {(isKnown: boolean, hasMoved: boolean) => void} report told of each answer and each guess */
  constructor(report) {
    this.#report = report;
  }

  /** Milliseconds since 1970. */
  now = () => Math.floor(performance.now() + this.#origin);

  /** @param {string[]} addresses the WebSockets of the town's other relays, which tell the time without the site */
  useRelays(addresses) {
    this.#relays = addresses.flatMap(address => {
      const [, kind, host, port, tls] =
        address.match(/^\/(dns[46]?|ip[46])\/([^/]+)\/tcp\/(\d+)\/(tls\/ws|wss)?/) ?? [];
      return host ? [`${tls ? "https" : "http"}://${kind === "ip6" ? `[${host}]` : host}:${port}`] : [];
    });
  }

  /** @param {number} offset what to add to the phone's clock while no answer comes, ms */
  async start(offset) {
    this.#origin += offset;
    await Promise.race([this.#ask(), pause(TIME_WAIT_MS)]);
    this.#report(this.#isKnown, false);
    this.#watch();
  }

  /**
   * The page runs again. Without an answer, the time that the phone's clock has gained was sleep.
   * @returns {Promise<boolean>} whether the time has moved
   */
  async wake() {
    const before = this.#origin;
    this.#noteJump();
    if (this.#jumped > DRIFT_TOLERANCE_MS) {
      this.#isKnown = false;
      await Promise.race([this.#ask(), pause(TIME_WAIT_MS)]);
    }
    const slept = Math.max(0, this.#jumped);
    this.#origin += slept;
    this.#jumped -= slept;
    this.#report(this.#isKnown, slept > 0);
    return this.#origin !== before;
  }

  /**
   * Sets the clock by an answer, unless it shows a time that fits it.
   * @template {{ now_ms?: number }} Answer
   * @param {() => Promise<Answer>} request
   */
  async setBy(request) {
    const [sent, phoneBefore] = [performance.now(), phoneOrigin()];
    const answer = await request();
    const [roundTrip, time] = [performance.now() - sent, answer.now_ms];
    const mayHaveSlept = Math.abs(phoneOrigin() - phoneBefore) > DRIFT_TOLERANCE_MS;
    if (typeof time !== "number" || roundTrip > MAX_ROUND_TRIP_MS || mayHaveSlept) return answer;
    const ahead = this.now() - time;
    const isWrong = ahead < -DRIFT_TOLERANCE_MS || ahead > roundTrip + DRIFT_TOLERANCE_MS;
    if (isWrong) this.#origin -= ahead;
    [this.#phoneOrigin, this.#jumped, this.#isKnown] = [phoneOrigin(), 0, true];
    keepOffset(this.#origin - this.#phoneOrigin);
    this.#report(true, isWrong);
    return answer;
  }

  /** Anybody can run a relay, so the others are asked only while the time is a guess. */
  async #ask() {
    await this.setBy(() => townOf("")).catch(() => {});
    if (this.#isKnown) return;
    await this.setBy(() => Promise.any(this.#relays.map(townOf))).catch(() => {});
  }

  #noteJump() {
    const by = phoneOrigin() - this.#phoneOrigin;
    if (Math.abs(by) <= DRIFT_TOLERANCE_MS) return;
    this.#phoneOrigin += by;
    this.#jumped += by;
  }

  async #watch() {
    const isInDoubt = () => !this.#isKnown || this.#jumped !== 0;
    for (;;) {
      await pause(isInDoubt() ? RETRY_DELAY_MS : WATCH_INTERVAL_MS);
      this.#noteJump();
      if (isInDoubt()) await this.#ask();
    }
  }
}
