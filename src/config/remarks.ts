import { asText } from '../core/json.ts';
import { mebibytes } from '../core/text/format.ts';
import { wholeKind } from './copied.ts';
import { hasLoneM } from './durations.ts';
import { valuesIn, type Written } from './outline.ts';
import type { Config } from './schema.ts';

/**
 * What is valid and probably not meant so. Each line begins with the path of its setting. `start` logs them, `doctor` and
 * `policy check` show them.
 */
export function remarksOn(written: unknown, { clusters }: Config): readonly string[] {
  return [
    ...valuesIn(written).flatMap((one) =>
      REMARKS.flatMap((remark) => {
        const says = remark(one);
        return says === undefined ? [] : [`${one.path.join('.')}: ${says}`];
      }),
    ),
    ...Object.entries(clusters).flatMap(([name, { token }]) =>
      isToken(token) ? [] : [`clusters.${name}.token: a token has the form user@realm!id=secret, and this has another`],
    ),
  ];
}

const REMARKS: readonly ((written: Written) => string | undefined)[] = [
  loneM,
  missingPort,
  zoneBehind,
  kindOfMany,
  tiny,
];

/** What is not at hand at this terminal is not judged. */
const isToken = (token: string): boolean =>
  /^[^@\s]+@[^!\s]+![^=\s]+=\S+$/.test(token) || token.startsWith('not-at-hand');

/** At first `m` was months in every setting; where that makes no sense it has changed. */
function loneM({ value, setting }: Written): string | undefined {
  if (typeof value !== 'string' || !setting['x-m'] || !hasLoneM(value)) return undefined;
  const count = Number.parseInt(value, 10);
  return setting['x-m'] === 'months'
    ? `${value} is ${count} months here; write ${count}mo to make that clear, or ${count}min for minutes`
    : `${value} is ${count} minutes now, and was ${count} months before; write ${count}min, or ${count}mo for months`;
}

/** Port 443 may be a proxy: who writes it hears no more of it. */
function missingPort({ path: [block, , key], value }: Written): string | undefined {
  const port = block === 'clusters' && key === 'urls' ? 8006 : block === 'pbs' && key === 'url' ? 8007 : undefined;
  if (port === undefined || typeof value !== 'string' || !/^https:\/\/[^/?#]+/.test(value)) return undefined;
  if (!URL.canParse(value) || new URL(value).port !== '' || /^[^/]+\/\/[^/]+:443(?:\/|$)/.test(value)) return undefined;
  const host = `https://${new URL(value).hostname}`;
  return `it has no port, and Proxmox answers on ${port}: write ${host}:${port}, or ${host}:443 if a proxy stands before it`;
}

/** The signs of these zones are the wrong way round for everybody but POSIX. */
function zoneBehind({ path, value }: Written): string | undefined {
  const [, sign, hours] = (path.at(-1) === 'zone' && /^Etc\/GMT([+-])(\d+)$/i.exec(String(value))) || [];
  if (!sign || hours === '0') return undefined;
  return `${asText(value)} is ${hours ?? 'some'} h ${sign === '+' ? 'behind' : 'ahead of'} UTC; write a place such as Europe/Paris, which also knows summer time`;
}

function kindOfMany({ path, value }: Written): string | undefined {
  if (path.at(-2) !== 'kinds' || typeof value !== 'string' || wholeKind(value) === value.trim().toLowerCase())
    return undefined;
  return `it is read as ${wholeKind(value)}, all kinds that begin so; write that, or one kind such as backup-failed`;
}

/** Somebody counts in GiB. */
function tiny({ path, value }: Written): string | undefined {
  const isMemory = path.slice(-3).join('.') === 'house.ct.memory';
  if (!isMemory || typeof value !== 'number' || value >= 128) return undefined;
  return `this is ${value} MiB, too little for most containers; ${mebibytes(value * 1024)} is ${value * 1024}`;
}
