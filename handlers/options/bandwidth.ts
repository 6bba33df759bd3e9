import { defineOption, type OptionReading, quoteTyped } from './define.ts';

/** Proxmox counts a million bytes as one MB here. `Mbps` is left out: its manual means bytes by that, and others bits. */
const MEGABYTES_PER_UNIT: readonly (readonly [RegExp, number])[] = [
  [/^(?:m(?:b|o|bytes?)?)?$/, 1],
  [/^g(?:b|o|bytes?)?$/, 1000],
  [/^k(?:b|o|bytes?)?$/, 1 / 1000],
  [/^kib$/, 0.001024],
  [/^mib$/, 1.048576],
  [/^gib$/, 1073.741824],
  [/^mbits?$/, 1 / 8],
  [/^gbits?$/, 1000 / 8],
];

function readRate(text: string): OptionReading<number> {
  if (/^(none|unlimited)$/i.test(text)) return { value: 0 };
  const typed = quoteTyped(text);
  const [, count, unit = ''] = /^(\d{1,6}(?:[.,]\d{1,3})?)\s*([a-z]*)(?:\/s(?:ec)?)?$/.exec(text.toLowerCase()) ?? [];
  if (/^[mg]bps$/.test(unit) || /[MG]b\b/.test(text))
    return { problem: `${typed} can mean bits or bytes: write Mbit/s or MB/s` };
  const factor = MEGABYTES_PER_UNIT.find(([pattern]) => pattern.test(unit))?.[1];
  if (count === undefined || factor === undefined) return { problem: `${typed} is not a rate in MB/s or Mbit/s` };
  if (/,\d{3}$/.test(count)) return { problem: `${typed} has a comma that can mean thousands or decimals` };
  const megabytes = Number(count.replace(',', '.')) * factor;
  if (megabytes < 1) return { problem: `${typed} is below 1 MB/s, the lowest limit that Proxmox accepts` };
  return { value: Number(megabytes.toFixed(3)) };
}

export const rateOption = defineOption({
  summary: 'Bandwidth limit in MB/s, or with a unit such as Mbit/s; none lifts it',
  example: 'rate:50',
  takes: 'words',
  read: readRate,
});
