import { describe, expect, test } from 'vitest';
import { parseConfigWithRemarks } from '../../../../src/config/read.ts';

/** The settings of one cluster with these in `house.ct`, or why the file was refused. */
function containers(rules: string, watch = '') {
  const text = `clusters:\n  home: { urls: ['https://a:8006'], token: a@pve!b=c, house: { ct: { ${rules} } }, watch: { ${watch} } }`;
  try {
    const { house, watch } = parseConfigWithRemarks(text, 'bascule.yaml', {}).config.clusters['home']!;
    return { ...house.ct, ...watch };
  } catch (error) {
    return (error as { failure: { why: string } }).failure.why;
  }
}

describe('sizes in the config have the units that people use in the chat', () => {
  test.each([
    ['memory: 16G', { memory: 16_384 }],
    ['memory: 1.5 GB', { memory: 1536 }],
    ["memory: '2048'", { memory: 2048 }],
    ['memory: 2048', { memory: 2048 }],
    ['disk: 0.5T', { disk: 512 }],
    ['disk: 8192M', { disk: 8 }],
    ['swap: 512MiB', { swap: 512 }],
  ])('%s', (rule, meant) => {
    expect(containers(rule)).toMatchObject(meant);
  });

  test.each([
    ['memory: 16X', 'memory: is not a size: "X" is no unit, use M, G or T: write for example 2048 or 2G'],
    ['memory: 8M', 'memory: must be 16 or more'],
    ['memory: 8', 'memory: must be 16 or more'],
    ['disk: 8.5G', 'disk: is not a whole number of GiB: write for example 8 or 8G'],
    ['memory: true', 'memory: must be a number'],
    ['swap: lots', 'swap: is not a size in MiB: write for example 2048 or 2G'],
  ])('and %s is refused in words', (rule, says) => {
    expect(containers(rule)).toMatch(new RegExp(`${says}$`));
  });

  test('a percentage may have its sign, and hours may be minutes', () => {
    expect(containers('', 'storageFull: 85%')).toMatchObject({ storageFull: 85 });
    expect(containers('', 'storageFull: 850%')).toContain('storageFull: must be 99 or less');
    const read = (hours: string) =>
      parseConfigWithRemarks(`requestHours: ${hours}\nclusters: {}`, 'a', {}).config.requestHours;
    expect([read('90min'), read('2h'), read("'3'"), read('0.5')]).toEqual([1.5, 2, 3, 0.5]);
  });
});
