import { useEffect, useState } from "react";
import { toBase64 } from "../../../../client/text/encoding.ts";
import { live, useClusterSelector } from "./live.ts";

/**
 * Keeps one user's unsent input across reloads and sign-ins, for the life of the browser tab. A draft can contain
 * passwords, and browsers write sessionStorage to disk. It is therefore encrypted with a key that the managers send only
 * to this user, and that the browser never stores.
 */
class DraftStore {
  readonly #prefix: string;
  readonly #key: Promise<CryptoKey>;
  readonly #drafts = new Map<string, unknown>();
  /** The drafts that a reload would lose: they are being encrypted, or they exceed the storage quota. */
  readonly #unsaved = new Set<string>();

  constructor(user: string, key = "") {
    this.#prefix = `draft ${encodeURIComponent(user)} `;
    this.#key = crypto.subtle.importKey("raw", fromBase64(key), "AES-GCM", false, ["encrypt", "decrypt"]);
    // Without a key, `read` finds nothing, and `write` keeps the draft in memory.
    this.#key.catch(() => undefined);
    addEventListener("beforeunload", (event) => this.#unsaved.size > 0 && event.preventDefault());
  }

  async read(name: string): Promise<unknown> {
    const stored = sessionStorage.getItem(this.#prefix + name);
    if (this.#drafts.has(name) || stored === null) return this.#drafts.get(name);
    try {
      const [iv = "", data = ""] = stored.split(" ");
      const json = await crypto.subtle.decrypt(toAlgorithm(fromBase64(iv)), await this.#key, fromBase64(data));
      return JSON.parse(new TextDecoder().decode(json));
    } catch {
      return undefined; // The key has changed, because an admin has rotated the managers' join token.
    }
  }

  write(name: string, draft: object): void {
    this.#drafts.set(name, draft);
    this.#unsaved.add(name);
    // A reload must not restore an older version in place of a draft that could not be saved.
    this.#save(name, draft).catch(() => sessionStorage.removeItem(this.#prefix + name));
  }

  remove(name: string): void {
    this.#drafts.delete(name);
    this.#unsaved.delete(name);
    sessionStorage.removeItem(this.#prefix + name);
  }

  async #save(name: string, draft: object): Promise<void> {
    const iv = crypto.getRandomValues(new Uint8Array(12));
    const json = new TextEncoder().encode(JSON.stringify(draft));
    const data = await crypto.subtle.encrypt(toAlgorithm(iv), await this.#key, json);
    if (this.#drafts.get(name) !== draft) return;
    sessionStorage.setItem(this.#prefix + name, `${toBase64(iv)} ${toBase64(new Uint8Array(data))}`);
    this.#unsaved.delete(name);
  }
}

function toAlgorithm(iv: BufferSource): AesGcmParams {
  return { name: "AES-GCM", iv };
}

export function fromBase64(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

const stores = new Map<string, DraftStore>();

/** Returns the drafts of the signed-in user. */
export function getDrafts(): DraftStore {
  const { caller, draftKey } = live.snapshot();
  const user = caller?.name ?? "";
  const store = stores.get(user) ?? new DraftStore(user, draftKey);
  stores.set(user, store);
  return store;
}

interface SavedDraft<Draft> {
  /** Changes with the user and the name. It is the React key of the form. */
  readonly id: string;
  readonly draft: Draft | undefined;
}

/** Returns the draft as it was when the form was opened, or undefined while it is being read. */
export function useSavedDraft<Draft>(name: string): SavedDraft<Draft> | undefined {
  const id = useClusterSelector(({ caller }) => JSON.stringify([caller?.name, name]));
  const [saved, setSaved] = useState<SavedDraft<Draft>>();
  useEffect(() => {
    let isCurrent = true;
    // The cast is safe, because each form writes only its own names.
    void getDrafts()
      .read(name)
      .then((draft) => isCurrent && setSaved({ id, draft: draft as Draft | undefined }));
    return () => {
      isCurrent = false;
    };
  }, [id, name]);
  return saved?.id === id ? saved : undefined;
}
