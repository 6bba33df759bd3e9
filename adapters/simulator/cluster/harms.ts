/** Something that a client did which would hurt a real cluster, although Proxmox lets it pass. */
export interface Harm {
  /** `workers`, `thaw` … */
  readonly kind: string;
  readonly text: string;
}

/** The harm that clients have done to one world. */
export class Harms {
  /** It is called for every note of every world in this process. The test suite sets it, to fail the test. */
  static onNote: ((harms: Harms) => void) | undefined;
  readonly all: Harm[] = [];

  note(kind: string, text: string): void {
    this.all.push({ kind, text });
    Harms.onNote?.(this);
  }

  /** Returns the notes and forgets them. A test that does harm on purpose calls this before it ends. */
  take(): Harm[] {
    return this.all.splice(0);
  }
}
