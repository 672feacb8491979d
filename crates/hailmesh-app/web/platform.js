// Which kind of phone this is, where no feature tells.

/** An iPad calls itself a Macintosh. */
export const isIos = () =>
  /iPhone|iPad/.test(navigator.userAgent) ||
  (navigator.userAgent.includes("Macintosh") && navigator.maxTouchPoints > 1);
