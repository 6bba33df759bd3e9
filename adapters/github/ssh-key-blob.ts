import { createPublicKey } from 'node:crypto';

/**
 * SSH public key blobs (RFC 4253 §6.6, RFC 5656 §3.1, RFC 8709 §4, OpenSSH PROTOCOL.u2f): what is inside the base64
 * of a key line. sshd reads the inner type, so an outer one that differs would show people another key than the one
 * that opens the door.
 */

/** The blob is no key of the type it was said to be; the message says why, without any of its bytes. */
export class MalformedSshData extends Error {
  override readonly name = 'Malformed';
}

export interface SshKeySize {
  /** The size as `ssh-keygen -l` prints it: that of the modulus for RSA, and of the curve otherwise. */
  readonly bits: number;
}

/** Reads the fields of a blob one after the other. Its methods throw {@link MalformedSshData}. */
export class SshBlobReader {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** Reads bytes that have no length in front of them. */
  bytes(length: number): Buffer {
    if (length > this.#bytes.length - this.#offset) throw new MalformedSshData('it is cut off');
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  string(): Buffer {
    const left = this.#bytes.length - this.#offset;
    if (left < 4) throw new MalformedSshData('it is cut off');
    const length = this.#bytes.readUInt32BE(this.#offset);
    if (length > left - 4) throw new MalformedSshData('it is cut off');
    this.#offset += 4 + length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }

  /** Reads a positive number in its only valid spelling, with no needless zero byte before it. */
  positive(): Buffer {
    const bytes = this.string();
    const [first, second] = bytes;
    if (first === undefined) throw new MalformedSshData('a number in it is zero');
    if (first >= 0x80) throw new MalformedSshData('a number in it is negative');
    if (first !== 0) return bytes;
    if (second === undefined || second < 0x80) throw new MalformedSshData('a number in it is padded');
    return bytes.subarray(1);
  }

  text(): string {
    return this.string().toString('latin1');
  }

  end(): void {
    if (this.#offset !== this.#bytes.length) throw new MalformedSshData('bytes follow its end');
  }
}

/** Reads the fields of one type of key, and returns its size in bits. */
type Reader = (blob: SshBlobReader) => number;

const readers: Readonly<Record<string, Reader>> = {
  'ssh-ed25519': readEd25519,
  'sk-ssh-ed25519@openssh.com': (blob) => readSecurityKey(blob, readEd25519),
  'ecdsa-sha2-nistp256': (blob) => readEcdsa(blob, 'nistp256'),
  'ecdsa-sha2-nistp384': (blob) => readEcdsa(blob, 'nistp384'),
  'ecdsa-sha2-nistp521': (blob) => readEcdsa(blob, 'nistp521'),
  'sk-ecdsa-sha2-nistp256@openssh.com': (blob) => readSecurityKey(blob, (inner) => readEcdsa(inner, 'nistp256')),
  'ssh-rsa': readRsa,
};

/** The types of key we take. ssh-dss is out of OpenSSH since 10.0, and certificates are no keys of a person. */
export const ACCEPTED_KEY_TYPES: readonly string[] = Object.keys(readers);

/** Parses a blob as a key of `type`, one of {@link ACCEPTED_KEY_TYPES}. Throws {@link MalformedSshData}. */
export function parseKeyBlob(type: string, bytes: Buffer): SshKeySize {
  const blob = new SshBlobReader(bytes);
  if (blob.text() !== type) throw new MalformedSshData('the type inside is another one');
  const read = Object.hasOwn(readers, type) ? readers[type] : undefined;
  if (!read) throw new MalformedSshData('its type is not known');
  const bits = read(blob);
  blob.end();
  return { bits };
}

function readEd25519(blob: SshBlobReader): number {
  if (blob.string().length !== 32) throw new MalformedSshData('its point has the wrong length');
  return 256;
}

const curves = {
  nistp256: { jwk: 'P-256', bits: 256 },
  nistp384: { jwk: 'P-384', bits: 384 },
  nistp521: { jwk: 'P-521', bits: 521 },
} as const;

function readEcdsa(blob: SshBlobReader, name: keyof typeof curves): number {
  if (blob.text() !== name) throw new MalformedSshData('the curve inside is another one');
  const { jwk, bits } = curves[name];
  const size = Math.ceil(bits / 8);
  const point = blob.string();
  if (point.length !== 1 + 2 * size || point[0] !== 4)
    throw new MalformedSshData('its point is not spelled out in full');
  const [x, y] = [point.subarray(1, 1 + size), point.subarray(1 + size)].map((half) => half.toString('base64url'));
  try {
    createPublicKey({ key: { kty: 'EC', crv: jwk, x, y }, format: 'jwk' });
  } catch {
    throw new MalformedSshData('its point is not on the curve');
  }
  return bits;
}

/** Hardware keys name the application they were made for; ssh-keygen makes none that does not begin with `ssh:`. */
function readSecurityKey(blob: SshBlobReader, inner: Reader): number {
  const bits = inner(blob);
  if (!/^ssh:[\x21-\x7e]{0,124}$/.test(blob.text()))
    throw new MalformedSshData('it was made for another purpose, not SSH');
  return bits;
}

/** OpenSSL verifies no longer ones (OPENSSL_RSA_MAX_MODULUS_BITS), nor exponents above 64 bits with them. */
const RSA_MAX_BITS = 16_384;
const RSA_MAX_EXPONENT_BYTES = 8;

function readRsa(blob: SshBlobReader): number {
  const exponent = blob.positive();
  const modulus = blob.positive();
  // With the exponent 1 a signature is its own message: anyone could make one.
  if (!isOdd(exponent) || (exponent.length === 1 && exponent[0] === 1))
    throw new MalformedSshData('its exponent is not valid');
  if (exponent.length > RSA_MAX_EXPONENT_BYTES) throw new MalformedSshData('its exponent is too long');
  if (!isOdd(modulus)) throw new MalformedSshData('its modulus is even');
  const bits = modulus.length * 8 - Math.clz32(modulus[0] ?? 0) + 24;
  if (bits > RSA_MAX_BITS) throw new MalformedSshData(`it has more than ${RSA_MAX_BITS} bits`);
  return bits;
}

const isOdd = (number: Buffer): boolean => ((number.at(-1) ?? 0) & 1) === 1;
