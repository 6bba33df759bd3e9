import { expect, test } from 'vitest';
import { rateOption } from '../../../handlers/options/bandwidth.ts';

test.each([
  ['1', 1],
  ['50M', 50],
  ['50 MB/s', 50],
  ['2,5 Mo/s', 2.5],
  ['0.5GB', 500],
  ['10MiB/s', 10.486],
  ['1 GiB/s', 1073.742],
  ['8mbit', 1],
  ['1 Gbit/s', 125],
  ['10mb', 10],
  ['5000 kB/s', 5],
  ['10240 KiB/s', 10.486],
])('the rate %s is %d MB/s', (typed, rate) => {
  expect(rateOption.schema.parse(typed)).toBe(rate);
});

test.each([
  ['100Mbps', 'bits or bytes'],
  ['1,000', 'thousands or decimals'],
  ['0', 'below 1 MB/s'],
  ['7 Mbit/s', 'below 1 MB/s'],
  ['-5', 'not a rate'],
  ['5 MB/h', 'not a rate'],
  ['5 disks', 'not a rate'],
  ['100Mb/s', 'bits or bytes'],
  ['500k', 'below 1 MB/s'],
])('the rate %s is refused with "%s"', (typed, cause) => {
  expect(rateOption.schema.safeParse(typed).error?.issues[0]?.message).toContain(cause);
});
