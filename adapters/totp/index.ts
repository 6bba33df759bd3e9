import { randomUUID } from 'node:crypto';
import { Secret, TOTP } from 'otpauth';
import { fail } from '../../src/core/failure.ts';
import type {
  Enrolment,
  EnrolmentStore,
  SecondFactorChecker,
  StoredEnrolment,
} from '../../src/core/people/second-factors.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { decryptTotpSecret, encryptTotpSecret } from './encrypt.ts';

/** Every authenticator app supports these settings. */
const CODES = { algorithm: 'SHA1', digits: 6, period: 30 } as const;
const SECRET_BYTES = 20;
/** A phone's clock may be off by this many time steps, either way. */
const WINDOW = 1;
/** At enrolment a code is recognised up to ten minutes off, so that we can say that the clock is wrong. */
const DIAGNOSIS_WINDOW = 20;

export interface SecondFactorsOptions {
  readonly enrolments: EnrolmentStore;
  /**
   * It is called each time, since a terminal may make the key while the bot runs. `isInUse` says that secrets depend on
   * it.
   */
  readonly key: (isInUse: boolean) => Buffer;
}

/** What a terminal shows once: the same secret as a link for the QR code, and as text to type. */
export interface EnrolmentOffer {
  readonly person: string;
  readonly secret: Secret;
  readonly link: string;
}

export class SecondFactors implements SecondFactorChecker {
  readonly #enrolments: EnrolmentStore;
  readonly #key: SecondFactorsOptions['key'];

  constructor({ enrolments, key }: SecondFactorsOptions) {
    this.#enrolments = enrolments;
    this.#key = key;
  }

  async list(): Promise<readonly Enrolment[]> {
    return (await this.#enrolments.all()).filter(({ sealed }) => sealed !== undefined).map(withoutSecret);
  }

  async ready(): Promise<void> {
    if ((await this.list()).length > 0) this.#key(true);
  }

  async enrolled(person: string): Promise<Enrolment | undefined> {
    return (await this.list()).find((enrolment) => enrolment.person === person);
  }

  async check(person: string, code: string, at: number): Promise<number | undefined> {
    const stored = (await this.#enrolments.all()).find((enrolment) => enrolment.person === person);
    if (stored?.sealed === undefined) return undefined;
    const secret = new Secret({ buffer: this.#decrypt(stored, stored.sealed).buffer });
    const offset = new TOTP({ ...CODES, secret }).validate({
      token: withoutBlanks(code),
      timestamp: at,
      window: WINDOW,
      afterCounter: stored.step,
    });
    if (offset === null) return undefined;
    return stepAt(at) + offset;
  }

  /** Makes a new secret, which has no effect until {@link enrol}. */
  async offer(person: string): Promise<EnrolmentOffer> {
    // A key that cannot be used must fail now, before the person scans anything.
    await this.#openOrMakeKey();
    const secret = new Secret({ size: SECRET_BYTES });
    return { person, secret, link: new TOTP({ ...CODES, secret, issuer: 'Bascule', label: person }).toString() };
  }

  /**
   * Stores the secret once a code shows that the phone has it. Otherwise it returns by how many seconds the phone's
   * clock is off, or undefined for a code that is simply wrong.
   */
  async enrol(
    { person, secret }: EnrolmentOffer,
    code: string,
    at: number,
    by: string,
  ): Promise<'kept' | number | undefined> {
    const offset = new TOTP({ ...CODES, secret }).validate({
      token: withoutBlanks(code),
      timestamp: at,
      window: DIAGNOSIS_WINDOW,
    });
    if (offset === null) return undefined;
    if (Math.abs(offset) > WINDOW) return offset * CODES.period;
    const key = await this.#openOrMakeKey();
    const id = randomUUID();
    const sealed = encryptTotpSecret(secret.bytes, key, ownerLabel({ person, id }));
    await this.#enrolments.write({ person, id, at, by, sealed, step: stepAt(at) + offset, told: false });
    return 'kept';
  }

  /** It runs at the terminal, and leaves an entry without a secret, from which the bot learns of the removal. */
  async remove(person: string, at: number, by: string): Promise<void> {
    await this.#enrolments.write({ person, id: randomUUID(), at, by, step: 0, told: false });
  }

  async unaudited(): Promise<readonly (Enrolment & { readonly removed: boolean })[]> {
    const all = await this.#enrolments.all();
    return all
      .filter(({ told }) => !told)
      .map((enrolment) => ({ ...withoutSecret(enrolment), removed: enrolment.sealed === undefined }));
  }

  markAudited(enrolment: Enrolment): Promise<void> {
    return this.#enrolments.markAudited(enrolment);
  }

  forget(enrolment: Enrolment): Promise<void> {
    return this.#enrolments.forget(enrolment);
  }

  close(): Promise<void> {
    return this.#enrolments.close();
  }

  /** The key is made if nobody is enrolled yet. */
  async #openOrMakeKey(): Promise<Buffer> {
    return this.#key((await this.list()).length > 0);
  }

  #decrypt(enrolment: Enrolment, sealed: string): Uint8Array<ArrayBuffer> {
    const key = this.#key(true);
    try {
      return new Uint8Array(decryptTotpSecret(sealed, key, ownerLabel(enrolment)));
    } catch (error) {
      return fail(
        'internal',
        {
          what: 'The code was not checked',
          why: `the second factor of ${enrolment.person} cannot be decrypted: it was stored with another factor.key`,
          next: cardText`put the right factor.key back, or run ${asCode(`bascule enrol ${enrolment.person}`)} in a terminal on the bot’s machine`,
        },
        error,
      );
    }
  }
}

const withoutSecret = ({ person, id, at, by }: StoredEnrolment): Enrolment => ({ person, id, at, by });
const ownerLabel = ({ person, id }: Pick<Enrolment, 'person' | 'id'>): string => `bascule factor ${id} ${person}`;
const stepAt = (at: number): number => TOTP.counter({ period: CODES.period, timestamp: at });
/** Apps show a code as `123 456`. */
const withoutBlanks = (code: string): string => code.replaceAll(/\s/g, '');
