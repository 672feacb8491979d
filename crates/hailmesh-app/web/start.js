// Loads the modules that its element names, or says that this browser is too old for them. It is a classic script
// in ES5, which every browser reads. `.ci/linters/browsers.js` checks that the modules need no more than this admits.
(function () {
  var element = /** @type {HTMLScriptElement} */ (document.querySelector("script[data-modules]"));
  /** @type {Record<string, string | undefined>} */
  var catalogue = {};

  /** The first two came last, with Chrome 100 and Safari 16. */
  function runsApp() {
    return [
      AbortSignal.prototype.throwIfAborted,
      CSS.supports("overscroll-behavior", "none"),
      Array.prototype.at,
      Array.prototype.findLast,
      Object.hasOwn,
      structuredClone,
      TextDecoderStream,
    ].every(Boolean);
  }

  /** An address that the browser refuses starts no worker, but shows whether it reads the type of one. */
  function hasModuleWorkers() {
    var isRead = false;
    var options = Object.defineProperty({}, "type", {
      get: function () {
        isRead = true;
        throw new TypeError("the worker is not needed");
      },
    });
    return (
      holds(function () {
        return new Worker("", options);
      }) || isRead
    );
  }

  function runsNode() {
    var emptyModule = new WebAssembly.Module(new Uint8Array([0, 97, 115, 109, 1, 0, 0, 0]));
    return [emptyModule, hasModuleWorkers(), indexedDB, caches, navigator.locks, crypto.randomUUID].every(Boolean);
  }

  /** @param {() => unknown} test it may name what the browser lacks */
  function holds(test) {
    try {
      return Boolean(test());
    } catch (ignored) {
      return false;
    }
  }

  /** @param {string} english */
  var t = function (english) {
    return catalogue[english] || english;
  };

  /**
   * Says it in the first of these languages that has a catalogue.
   * @param {string[]} codes
   */
  function translate(codes) {
    if (!codes.length || codes[0] === "en") return;
    var request = new XMLHttpRequest();
    request.open("GET", "/app/words/" + codes[0] + ".json");
    request.onload = function () {
      if (request.status !== 200) return translate(codes.slice(1));
      catalogue = JSON.parse(request.responseText);
      document.documentElement.lang = codes[0];
      sayTooOld();
    };
    request.send();
  }

  function languages() {
    /** @type {string[]} */
    var codes = [];
    holds(function () {
      return codes.push(JSON.parse(localStorage["hailmesh.language"]));
    });
    (navigator.languages || [navigator.language]).forEach(function (tag) {
      // Older phones have another code for Indonesian.
      codes.push(tag, tag.split("-")[0].replace(/^in$/, "id"));
    });
    return codes.filter(Boolean);
  }

  function sayTooOld() {
    document.body.innerHTML = '<main class="page" dir="auto"><div><h1></h1><p></p><p></p></div></main>';
    var texts = [
      t("This browser is too old"),
      t("Hailmesh needs iOS 16, Chrome 100 or newer."),
      t("Update it, or open the link in Chrome, Firefox or Safari."),
    ];
    var places = document.querySelectorAll("h1, p");
    for (var at = 0; at < texts.length; at += 1) places[at].textContent = texts[at];
  }

  if (holds(runsApp) && (!element.hasAttribute("data-node") || holds(runsNode))) {
    String(element.dataset.modules)
      .split(" ")
      .forEach(function (path) {
        // Without `async` they run in their order.
        document.head.append(
          Object.assign(document.createElement("script"), { type: "module", async: false, src: path })
        );
      });
  } else {
    sayTooOld();
    translate(languages());
  }
})();
