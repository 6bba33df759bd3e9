import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_WORDS, YES_WORDS } from '../../../../handlers/options/define.ts';
import type { Slot } from '../../../../src/commands/resolver/lexicon.ts';
import type { Reading } from '../../../../src/commands/resolver/readings.ts';
import { lineOf, readingsOf } from '../../../../src/commands/resolver/resolve.ts';
import { accepts } from '../../../../src/commands/resolver/values.ts';
import { shownCommandName } from '../../../../src/core/commands/command.ts';
import type { ListedKind, ValueKind } from '../../../../src/core/commands/vocabulary.ts';
import { quoteWord } from '../../../../src/core/text/quote-word.ts';
import { lexicon, names, resolutionOf } from '../../../support/commands/resolve-line.ts';
import { IS_FULL_RUN } from '../../../support/setup/extent.ts';

const SAMPLES: Partial<Record<ValueKind, readonly string[]>> = {
  guest: ['wiki', '104'],
  cluster: ['all'],
  node: ['ovh3', 'ovh4'],
  person: ['nina'],
  duration: ['90min', '7h', '3d'],
  time: ['22:00', 'monday', 'yesterday'],
  size: ['0', '3G', '4096'],
  number: ['1', '3', '130'],
  volume: ['rootfs', 'backups:backup/vzdump-lxc-106-2027_01_01-02_30_00.tar.zst'],
  task: ['UPID:ovh1:00001234:00005678:65A1B2C3:vzdump:106:root@pam:'],
};

function valuesOf(slot: Slot): readonly string[] {
  const { choices = [], example = '' } = slot.option;
  const shown = example.replace(/^\w+:|["@]/g, '');
  const values = [
    ...(SAMPLES[slot.kind] ?? names.listed[slot.kind as ListedKind]?.map(({ value }) => value) ?? []),
    ...(choices.includes('yes') || shown === 'yes' ? [...YES_WORDS, ...NO_WORDS] : choices),
    ...(/^…?$/.test(shown) || slot.kind === 'cluster' ? [] : [shown]),
  ];
  return (values.length > 0 ? values : [slot.name === 'confirm' ? '106' : 'zebra']).filter((value) =>
    accepts(slot, value),
  );
}

/** An offer may ask for the value, or say that it leaves words out. */
function keepsValue({ options, unused }: Reading, { name, option }: Slot, value: string): boolean {
  if (options[name] === undefined) return unused.length > 0;
  return options[name] === '' || isDeepStrictEqual(option.schema.parse(options[name]), option.schema.parse(value));
}

test.each([':', ' '])('no reading has another value than the one typed after an option and “%s”', (separator) => {
  const wrong: string[] = [];
  const unread: string[] = [];
  for (const { command, slots } of lexicon.entries)
    for (const slot of slots.filter(({ name }) => name in command.options)) {
      const others = slots.filter((other) => other.isRequired && other !== slot);
      const rest = others.map((other) => `${other.name}:${quoteWord(valuesOf(other)[0]!)}`);
      // The polite word keeps the line from the parser, so that the resolver has to place each word.
      const shapes = fc.tuple(fc.constantFrom(...valuesOf(slot)), fc.nat(rest.length), fc.constantFrom('', 'please '));
      for (const [value, at, opening] of fc.sample(shapes, IS_FULL_RUN ? 30 : 1 + 3 * Number(slot.kind === 'switch'))) {
        const options = rest.toSpliced(at, 0, slot.name + separator + quoteWord(value));
        const line = `${opening}${shownCommandName(command)} ${options.join(' ')}`;
        const readings = readingsOf(resolutionOf(line)).filter((one) => one.command === command);
        wrong.push(...readings.filter((one) => !keepsValue(one, slot, value)).map((one) => `${line} → ${lineOf(one)}`));
        if (readings.length === 0 && separator === ' ' && !opening && !line.includes('UPID')) unread.push(line);
      }
    }
  expect({ wrong: [...new Set(wrong)], unread: [...new Set(unread)] }).toEqual({ wrong: [], unread: [] });
});
