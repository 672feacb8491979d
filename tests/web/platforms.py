"""What Chrome on Android and Safari on iOS do, and headless Chromium does not.

Nothing is granted beforehand. A page finds `window.device`, which lists what its user would have noticed:

    asked      "position" and "notifications", each time that the browser asks its user
    opened     the links that led to another app
    shared     what was given to `navigator.share`
    notified   [title, options] of each notification
    vibrated   the patterns
    sounds     how many tones were heard
    spoken     [language, text] of all that a voice has said
    isAwake    whether the screen is kept on
    persisted  how often the page has asked for persistent storage
"""

import json
import os

from browsers import new_context

AGENTS = {
    "android": "Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) "
    "Chrome/131.0.0.0 Mobile Safari/537.36",
    "ios": "Mozilla/5.0 (iPhone; CPU iPhone OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) "
    "Version/17.5 Mobile/15E148 Safari/604.1",
}

# Gives a worker the clock of its phone, if it runs before the worker's own code.
WORKER_CLOCK = """
self.wrongMs = Number(self.name);
Date.now = (right => () => right() + self.wrongMs)(Date.now);
"""

DEVICE = """({ isIos, isInstalled, allows, fix, wrongMs }) => {
    const define = (owner, name, value) => Object.defineProperty(owner, name, { value, configurable: true });
    const [later, never] = [setTimeout.bind(window), clearTimeout.bind(window)];
    const refusal = () => new DOMException('Permission was denied', 'NotAllowedError');
    const device = { asked: [], opened: [], shared: [], notified: [], vibrated: [], sounds: 0, isAwake: false };
    window.device = device;

    // What outlasts a page. Safari asks each page anew.
    const kept = { allows, fix, wrongMs, position: 'prompt', notifications: 'default' };
    try { Object.assign(kept, JSON.parse(localStorage.device), isIos && { position: 'prompt' }); } catch {}
    device.keep = change => {
        Object.assign(kept, change);
        try { localStorage.device = JSON.stringify(kept); } catch {}
    };

    if (wrongMs) {
        Date.now = (right => () => right() + kept.wrongMs)(Date.now);
        window.Worker = class extends Worker {
            constructor(path, options) {
                super(path, Object.create(options, { name: { value: String(kept.wrongMs) } }));
            }
        };
    }
    device.persisted = 0;
    if (navigator.storage) navigator.storage.persist = async () => ++device.persisted > 0;

    // `navigator.userActivation` is no witness: every script of a test counts as a tap there.
    let [wasTapped, isInTap, tapEnds] = [false, false, 0];
    for (const type of ['click', 'keydown']) {
        addEventListener(type, event => {
            if (!event.isTrusted) return;
            wasTapped = isInTap = true;
            never(tapEnds);
            tapEnds = later(() => (isInTap = false), 1000);
        }, true);
    }

    // A button can go off between Playwright's check and its click. The output of a failed scenario then says so.
    addEventListener('pointerdown', ({ target }) => {
        const button = target.closest?.('button:disabled');
        if (button) console.log(`a tap met the disabled button "${button.textContent}"`);
    }, true);

    let hidden = false;
    const locks = new Set();
    Object.defineProperty(document, 'hidden', { get: () => hidden });
    Object.defineProperty(document, 'visibilityState', { get: () => (hidden ? 'hidden' : 'visible') });
    device.hide = value => {
        [hidden, isInTap] = [value, false];
        if (hidden) for (const lock of locks) lock.release();
        document.dispatchEvent(new Event('visibilitychange', { bubbles: true }));
    };
    define(navigator, 'wakeLock', {
        async request() {
            if (hidden || (isIos && !isInTap)) throw refusal();
            const lock = Object.assign(new EventTarget(), { released: false });
            lock.release = async () => {
                lock.released = true;
                locks.delete(lock);
                device.isAwake = locks.size > 0;
                lock.dispatchEvent(new Event('release'));
            };
            locks.add(lock);
            device.isAwake = true;
            return lock;
        },
    });

    const watches = new Map();
    let watched = 0;
    const CODES = { PERMISSION_DENIED: 1, POSITION_UNAVAILABLE: 2, TIMEOUT: 3 };
    const tell = ({ found, failed, options }) => {
        if (kept.position !== 'granted') return failed?.({ ...CODES, code: 1, message: 'User denied Geolocation' });
        if (!kept.fix) return failed?.({ ...CODES, code: 2, message: 'Position unavailable' });
        // Without satellites a phone knows its place from masts and routers.
        const accuracy = Math.max(kept.fix.accuracy, options?.enableHighAccuracy ? 0 : 900);
        found({ coords: { speed: null, heading: null, ...kept.fix, accuracy }, timestamp: Date.now() });
    };
    const ask = () => {
        if (kept.position !== 'prompt') return;
        device.asked.push('position');
        device.keep({ position: kept.allows ? 'granted' : 'denied' });
    };
    define(navigator, 'geolocation', {
        getCurrentPosition: (found, failed, options) => void later(() => (ask(), tell({ found, failed, options }))),
        watchPosition(found, failed, options) {
            const id = ++watched;
            watches.set(id, { found, failed, options });
            later(() => {
                ask();
                if (watches.has(id)) tell(watches.get(id));
                if (kept.position === 'denied') watches.delete(id);
            });
            return id;
        },
        clearWatch: id => void watches.delete(id),
    });
    device.move = fix => {
        device.keep({ fix });
        // A hidden page gets no positions.
        if (!hidden && kept.position === 'granted') watches.forEach(tell);
    };
    define(navigator, 'permissions', {
        async query({ name }) {
            const state = name === 'geolocation' ? kept.position : kept.notifications.replace('default', 'prompt');
            // Safari tells of no answer.
            return Object.assign(new EventTarget(), { state: isIos ? 'prompt' : state });
        },
    });

    // No test subscribes at a real push service.
    if (window.PushManager) PushManager.prototype.subscribe = () => Promise.reject(refusal());
    const registration = window.ServiceWorkerRegistration?.prototype ?? {};
    if (isIos) {
        delete Navigator.prototype.vibrate;
        delete Navigator.prototype.userAgentData;
        navigator.standalone = isInstalled;
    } else {
        define(navigator, 'vibrate', pattern => !hidden && wasTapped && device.vibrated.push(pattern) > 0);
    }
    if (isIos && !isInstalled) {
        delete window.Notification;
        delete registration.showNotification;
        delete registration.getNotifications;
    } else {
        window.Notification = class {
            constructor() {
                throw new TypeError('Illegal constructor. Use ServiceWorkerRegistration.showNotification() instead.');
            }
            static get permission() { return kept.notifications; }
            static async requestPermission() {
                if (kept.notifications === 'default' && isInTap) {
                    device.asked.push('notifications');
                    device.keep({ notifications: kept.allows ? 'granted' : 'denied' });
                }
                // WebKit counts the tap as used, even if it has not asked.
                if (isIos) isInTap = false;
                return kept.notifications;
            }
        };
        if (!isIos) Notification.prototype.renotify = false;
        registration.showNotification = async (title, options) => {
            if (kept.notifications !== 'granted') throw new TypeError('No notification permission has been granted');
            device.notified.push([title, options]);
        };
    }

    // Safari plays only through a context that was made or resumed in a tap; Chrome, once the page was tapped.
    const unlocked = new WeakSet();
    window.AudioContext = class extends AudioContext {
        constructor(...options) {
            super(...options);
            if (isInTap) unlocked.add(this);
        }
        resume() {
            if (isInTap) unlocked.add(this);
            return super.resume();
        }
    };
    const start = AudioScheduledSourceNode.prototype.start;
    AudioScheduledSourceNode.prototype.start = function (...when) {
        if (isIos ? unlocked.has(this.context) && !hidden : wasTapped) device.sounds += 1;
        return start.apply(this, when);
    };

    // The voices without `localService` run on a server. Safari speaks once it has spoken in a tap.
    // The tags are those of several browsers. Safari marks all voices as default, its robotic ones too.
    const voices = [
        { lang: 'en-US', localService: false }, { lang: 'es-ES', localService: false },
        { lang: 'en-US', voiceURI: 'com.apple.eloquence.en-US.Eddy' },
        ...['', 'en_US', 'in_ID', 'pt_BR', 'por-PT-f000'].map(lang => ({ lang })),
    ];
    let hasSpoken = false;
    device.spoken = [];
    window.SpeechSynthesisUtterance = function (text) { this.text = text; };
    define(window, 'speechSynthesis', {
        getVoices: () => voices.map(one => ({ voiceURI: one.lang, localService: true, default: isIos, ...one })),
        speak({ text, voice }) {
            hasSpoken ||= isIos ? isInTap : wasTapped;
            if (hasSpoken && text) device.spoken.push([voice.lang, text]);
        },
        cancel() {},
    });

    define(navigator, 'share', async what => {
        if (!isInTap) throw refusal();
        device.shared.push(what);
    });
    addEventListener('click', event => {
        const link = event.target.closest?.('a[href]');
        if (!link || event.defaultPrevented || link.origin === location.origin) return;
        event.preventDefault();
        if (!(isIos && link.protocol === 'geo:')) device.opened.push(link.href);
    });
}"""

MAX_DELAY_MS = int(os.environ.get("HAILMESH_TEST_DELAY_MS", "0"))

# Each answer of a node, native or in this browser, reaches the page after a random delay.
DELAYS = """maxMs => {
    const later = setTimeout.bind(window);
    const delayed = send => async (path, request) => {
        const answer = await send(path, request);
        if (String(path).startsWith('/v1/')) await new Promise(go => later(go, maxMs * Math.random() ** 2));
        return answer;
    };
    window.fetch = delayed(window.fetch);
    let backend;
    Object.defineProperty(window, 'hailmeshBackend', {
        get: () => backend,
        set: given => (backend = Object.assign(given, { fetch: delayed(given.fetch) })),
    });
}"""


def imitate(browser, platform, at, allows=True, wrong_ms=0, is_metered=False, is_installed=False, **context):
    """A context of `browser` that is a phone at `at`, whose user answers each of its questions with `allows`.

    Its clock is `wrong_ms` ahead. With `is_installed`, the page runs from an iPhone's home screen.
    """
    made = new_context(browser, **{"user_agent": AGENTS[platform], "has_touch": True, **context})
    settings = {"isIos": platform == "ios", "allows": allows, "fix": at and {"accuracy": 5, **at}, "wrongMs": wrong_ms}
    made.add_init_script(f"({DEVICE})({json.dumps(settings | {'isInstalled': is_installed})})")
    if MAX_DELAY_MS:
        made.add_init_script(f"({DELAYS})({MAX_DELAY_MS})")
    if is_metered:
        made.add_init_script("Object.defineProperty(navigator.connection, 'type', { value: 'cellular' })")
    return made
