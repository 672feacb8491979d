// The home of a node in IndexedDB: its identity, its documents and its journal.
//
// Each start writes a new owner, and each write checks the owner in its own transaction. So a tab that has
// slept through its replacement can store nothing, and a node sends nothing binding that it has not stored.

/** The version of the database. The journal in it has a format of its own. */
const DATABASE_VERSION = 1;
const OBJECT_STORES = ["home", "documents", "journal"];
/** The backoff between attempts to read the owner of a database that has failed. */
const [RETRY_DELAY_MIN_MS, RETRY_DELAY_MAX_MS] = [100, 10_000];

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const result = request =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/**
 * @param {IDBObjectStore} store
 * @returns {Promise<[string, Uint8Array][]>}
 */
async function rowsOf(store) {
  const [names, values] = await Promise.all([result(store.getAllKeys()), result(store.getAll())]);
  return names.map((name, at) => [String(name), values[at]]);
}

/** @type {(transaction: IDBTransaction) => Promise<string | undefined>} */
const ownerIn = transaction => result(transaction.objectStore("home").get("owner"));

/** @param {string | undefined} otherOwner */
const lossTo = otherOwner => (otherOwner ? "elsewhere" : "cleared");

export class Home {
  #name;
  #report;
  #owner = crypto.randomUUID();
  /** @type {Promise<IDBDatabase> | null} */
  #database = null;
  /** @type {Map<string, Uint8Array>} */
  #documents = new Map();
  /** @type {Promise<void>[]} */
  #writing = [];
  /** @type {Set<string>} The documents whose last write has failed. */
  #unwritten = new Set();
  #isCheckingOwner = false;

  /**
   * @param {string} name
   * @param {(trouble: "" | "elsewhere" | "cleared" | "storage") => void} report told how each write has gone
   */
  constructor(name, report) {
    this.#name = name;
    this.#report = report;
  }

  /**
   * Takes the home over, and makes it if there is none.
   * @returns {Promise<Uint8Array>} the secret of its identity
   */
  take() {
    return this.#transact("readwrite", async transaction => {
      const home = transaction.objectStore("home");
      const [stored, documents] = await Promise.all([
        result(home.get("identity")),
        rowsOf(transaction.objectStore("documents")),
      ]);
      const secret = stored ?? crypto.getRandomValues(new Uint8Array(32));
      home.put(secret, "identity");
      home.put(this.#owner, "owner");
      this.#documents = new Map(documents);
      return secret;
    });
  }

  readJournal() {
    return this.#asOwner("readonly", transaction => rowsOf(transaction.objectStore("journal")));
  }

  /** @param {[string, Uint8Array | null][]} changes */
  writeJournal(changes) {
    return this.#write("journal", changes);
  }

  /** @param {string} name */
  readDocument(name) {
    return this.#documents.get(name);
  }

  /**
   * @param {string} name
   * @param {Uint8Array} bytes
   */
  writeDocument(name, bytes) {
    this.#documents.set(name, bytes);
    this.#unwritten.delete(name);
    const writing = this.#write("documents", [[name, bytes]]);
    this.#writing.push(writing);
    const done = () => this.#writing.splice(this.#writing.indexOf(writing), 1);
    writing.then(done, () => (done(), this.#unwritten.add(name)));
  }

  /** Writes again what the storage has refused, waits for all documents, and fails if one of them is not stored. */
  async documentsWritten() {
    for (const [name, bytes] of this.#documents) if (this.#unwritten.has(name)) this.writeDocument(name, bytes);
    await Promise.all(this.#writing);
  }

  /**
   * @param {string} name
   * @param {[string, Uint8Array | null][]} changes
   */
  async #write(name, changes) {
    await this.#asOwner("readwrite", async transaction => {
      const store = transaction.objectStore(name);
      for (const [key, value] of changes) void (value ? store.put(value, key) : store.delete(key));
    });
    this.#report("");
  }

  /**
   * @template T
   * @param {IDBTransactionMode} mode
   * @param {(transaction: IDBTransaction) => Promise<T>} work
   */
  async #asOwner(mode, work) {
    /** @type {"elsewhere" | "cleared" | "storage"} */
    let trouble = "storage";
    try {
      return await this.#transact(mode, async transaction => {
        const owner = await ownerIn(transaction);
        if (owner === this.#owner) return work(transaction);
        trouble = lossTo(owner);
        throw new DOMException("another node has this home", "TakenOver");
      });
    } catch (error) {
      this.#report(trouble);
      if (trouble === "storage") void this.#checkOwner();
      throw error;
    }
  }

  /** Reports the loss of the home. While a browser clears a site, its database fails as a full one does. */
  async #checkOwner() {
    if (this.#isCheckingOwner) return;
    this.#isCheckingOwner = true;
    for (let delay = RETRY_DELAY_MIN_MS; this.#isCheckingOwner; delay = Math.min(2 * delay, RETRY_DELAY_MAX_MS)) {
      try {
        const owner = await this.#transact("readonly", ownerIn);
        if (owner !== this.#owner) this.#report(lossTo(owner));
        this.#isCheckingOwner = false;
      } catch {
        await new Promise(resolve => setTimeout(resolve, delay));
      }
    }
  }

  /**
   * One transaction; it is on the disk when this returns.
   * @template T
   * @param {IDBTransactionMode} mode
   * @param {(transaction: IDBTransaction) => Promise<T>} work
   */
  async #transact(mode, work) {
    try {
      const transaction = (await (this.#database ??= this.#open())).transaction(OBJECT_STORES, mode, {
        durability: "strict",
      });
      const committed = new Promise((resolve, reject) => {
        transaction.oncomplete = resolve;
        transaction.onabort = () => reject(transaction.error ?? new DOMException("aborted", "AbortError"));
      });
      return (await Promise.all([work(transaction), committed]))[0];
    } catch (error) {
      // Safari loses connections while a page is hidden: the next attempt makes a new one.
      this.#database?.then(
        database => database.close(),
        () => {},
      );
      this.#database = null;
      throw error;
    }
  }

  async #open() {
    const request = indexedDB.open(this.#name, DATABASE_VERSION);
    request.onupgradeneeded = () => OBJECT_STORES.forEach(name => request.result.createObjectStore(name));
    const database = await result(request);
    database.onversionchange = database.onclose = () => {
      database.close();
      this.#database = null;
      void this.#checkOwner();
    };
    return database;
  }
}
