// All that index.js loads.
export { boardScreen, nextPromises } from "./board.js";
export { bookingScreen } from "./booking.js";
export { bookingForm } from "./form.js";
export { bookingsScreen, nextBookings } from "./list.js";
export { promiseScreen } from "./promise.js";
