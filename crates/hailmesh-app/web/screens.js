// Which screen draws each page. To add one, write its function in a folder of screens and give it a row below.
import { backend } from "./backend.js";
import { bookingPage } from "./booking/index.js";
import { choicesScreen } from "./coop/choices.js";
import { complaintScreen } from "./coop/complaint.js";
import { enrolScreen } from "./coop/enrol.js";
import { membershipScreen } from "./coop/membership.js";
import { pricesScreen } from "./coop/prices.js";
import { directions } from "./driver/directions.js";
import { earningsScreen } from "./driver/earnings.js";
import { headingScreen } from "./driver/heading.js";
import { driveScreen } from "./driver/index.js";
import { nextRideScreen } from "./driver/next-ride.js";
import { vehicleScreen } from "./driver/vehicle.js";
import { nodeScreen } from "./node.js";
import { isOpen } from "./ride-states.js";
import { correctionScreen } from "./ride/correction-form.js";
import { historyScreen } from "./ride/history.js";
import { messagesScreen } from "./ride/messages.js";
import { payeeScreen } from "./ride/payee.js";
import { paymentScreen } from "./ride/payment-form.js";
import { problemScreen } from "./ride/problem.js";
import { receiptScreen } from "./ride/receipt.js";
import { withSumQuestion } from "./ride/unusual.js";
import { rideScreen } from "./rider/index.js";
import { emergencyScreen } from "./safety/emergency.js";
import { t } from "./say.js";
import { deviceScreen } from "./shell/device.js";
import { mapScreen } from "./shell/map-page.js";
import { preferencesScreen } from "./shell/preferences.js";
import { isDriver, mayDrive, state } from "./store.js";

/** @import { Screen } from "./screen.js" */

/**
 * @typedef {object} Page
 * @property {() => Screen} screen
 * @property {boolean} [isOffered] false where this node has no such page
 * @property {{ icon: string, label: string }} [menu] its line in the menu
 */

/** @returns {Record<string, Page>} by the name after the `#` of the address, in the order of the menu */
function pages() {
  const [drives, hasCoop] = [isDriver(), state.coop !== null];
  return {
    "": { screen: drives ? driveScreen : rideScreen, menu: { icon: "go", label: drives ? t("Drive") : t("Ride") } },
    history: drives
      ? { screen: earningsScreen, menu: { icon: "chart", label: t("My rides and earnings") } }
      : { screen: historyScreen, menu: { icon: "clock", label: t("My rides") } },
    bookings: {
      screen: bookingPage(drives ? "boardScreen" : "bookingsScreen"),
      isOffered: !drives || (hasCoop && mayDrive()),
      menu: { icon: "calendar", label: t("Bookings") },
    },
    car: {
      screen: unlessDriving(hasCoop ? pricesScreen : vehicleScreen),
      isOffered: drives,
      menu: { icon: "car", label: t("My car") },
    },
    heading: { screen: unlessDriving(headingScreen), isOffered: drives },
    payee: { screen: payeeScreen, isOffered: drives, menu: { icon: "wallet", label: t("Getting paid") } },
    member: {
      screen: membershipScreen,
      isOffered: hasCoop && drives,
      menu: { icon: "person", label: t("Membership") },
    },
    drivers: { screen: choicesScreen, isOffered: hasCoop && !drives, menu: { icon: "star", label: t("My drivers") } },
    settings: { screen: preferencesScreen, menu: { icon: "sliders", label: t("Settings") } },
    map: { screen: mapScreen, isOffered: !backend.isInBrowser, menu: { icon: "pin", label: t("Map of your town") } },
    node: backend.isInBrowser
      ? { screen: deviceScreen, menu: { icon: "signal", label: t("This phone") } }
      : { screen: nodeScreen, menu: { icon: "signal", label: t("Connection and devices") } },
    messages: { screen: () => ({ ...messagesScreen(), overlay: directions().overlay }) },
    next: { screen: () => ({ ...nextRideScreen(), overlay: directions().overlay }), isOffered: drives },
    booking: { screen: bookingPage(drives ? "promiseScreen" : "bookingScreen"), isOffered: hasCoop },
    receipt: { screen: receiptScreen },
    problem: { screen: problemScreen },
    correct: { screen: correctionScreen },
    payment: { screen: paymentScreen, isOffered: drives },
    emergency: { screen: emergencyScreen },
    enrol: { screen: enrolScreen, isOffered: hasCoop && drives },
    complaint: { screen: complaintScreen, isOffered: hasCoop && !drives },
  };
}

/**
 * A driver's open ride takes the place of this screen.
 * @param {() => Screen} screen
 */
const unlessDriving = screen => (isOpen(state.ride) ? driveScreen : screen);

/** @param {string} name */
export const isPage = name => Object.hasOwn(pages(), name);

/** The pages of this node, with their names. */
export const offeredPages = () => Object.entries(pages()).filter(([, page]) => page.isOffered !== false);

export const currentScreen = () => withSumQuestion((new Map(offeredPages()).get(state.page) ?? pages()[""]).screen());
