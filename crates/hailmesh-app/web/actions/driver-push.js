// What a driver hears by Web Push: that the page has stopped during a shift, and if wanted, that riders wait.
import { t } from "../say.js";
import { remember, remembered } from "../settings.js";
import { mayDrive, redraw, state } from "../store.js";
import { prepareAlerts } from "./alerts.js";
import { followPosition } from "./position.js";
import { followWish } from "./push.js";

const INTERVAL_MS = { onShift: 10_000, offShift: 60_000 };
/** The site pushes when it has not heard of a page for so long. */
const SILENCE_MS = 40_000;
/** The site learns a driver's place to a fiftieth of a degree, about 2 km. */
const STEPS_PER_DEGREE = 50;

/** @returns {boolean} */
export const wantsDemand = () => remembered("push-demand") === true;

/** @param {boolean} isWanted call it in a tap */
export async function setDemandWanted(isWanted) {
  remember("push-demand", isWanted);
  if (isWanted) {
    followPosition();
    await prepareAlerts();
  } else remember("push-place", null);
  redraw();
}

/** The last place counts while the phone tells none. */
export function demandArea() {
  const { from, profile } = state;
  if (!wantsDemand() || !mayDrive()) return undefined;
  const round = (/** @type {number} */ degrees) => Math.round(degrees * STEPS_PER_DEGREE) / STEPS_PER_DEGREE;
  if (from) remember("push-place", { lat: round(from.lat), lon: round(from.lon) });
  const place = remembered("push-place");
  return place ? { ...place, class: profile?.class ?? "standard" } : undefined;
}

export const watchDriverPush = () =>
  followWish(() => {
    const [isOnShift, area] = [Boolean(remembered("shift")), demandArea()];
    if (!isOnShift && !area) return null;
    return {
      purpose: "driver",
      texts: {
        timer: t("You are offline. Open Hailmesh to get requests again."),
        demand: t("Riders are waiting near you, and no car is free."),
      },
      area,
      ...(isOnShift ? { intervalMs: INTERVAL_MS.onShift, timerMs: SILENCE_MS } : { intervalMs: INTERVAL_MS.offShift }),
    };
  });
