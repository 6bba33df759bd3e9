import fc from 'fast-check';
import { hostileTexts } from '../../support/fakes/sample-cards.ts';
import { sweepSize } from '../../support/setup/extent.ts';

/** 5,000 inputs in CI and 50,000 in `npm run test:all`; `npm run fuzz` makes a million, `BASCULE_FUZZ` any number. */
const TOTAL = Number(process.env['BASCULE_FUZZ'] ?? sweepSize(50_000));

/** How many runs a share of the whole is. */
export const runs = (share: number): number => Math.max(1, Math.ceil(TOTAL * share));

/** Runs of a whole bot, of which each takes a thousand times as long: twice as many at most. */
export const wholeBots = (inFullRun: number): number =>
  Math.ceil(inFullRun * Math.min(2, Math.max(0.1, TOTAL / 50_000)));

/** What breaks readers: names of JavaScript itself, numbers that are none, halves of markup, and things without end. */
const SCRAPS = [
  ...[
    '__proto__',
    'constructor',
    'toString',
    '../..',
    '%2e%2e%2f',
    '%',
    '\u0000',
    '\ud800',
    '\u202e',
    '\u200b',
    '\n',
    '\r\n',
  ],
  ...[
    '0',
    '-1',
    '1e9',
    '1e400',
    '0x67',
    '１０３',
    'NaN',
    'null',
    '103',
    '103-0',
    'ovh1',
    'pve',
    'proxmox',
    'backup',
    '404',
    '502',
    'off',
    '*/5',
    'yes',
    '1,2;3 4',
  ],
  ...['<', '>', '&lt;', '<!channel>', '<@U1|x>', '<https://evil.example|x>', '@everyone', '[x](https://evil.example)'],
  ...[
    '```',
    '`',
    '"',
    "'",
    '“',
    '\\',
    '{',
    '}',
    '[',
    ']',
    ':',
    '=',
    ';',
    ' ',
    '\t',
    '${env:HOME}',
    '{run}',
    '$(id)',
    '|',
    '*',
    '_',
  ],
  ...['2026-12-17 03:00:01', 'ERROR: ', 'INFO: ', 'Bearer ', 'password=', 'ssh-ed25519 AAAA', 'https://a:b@c/'],
  'UPID:ovh1:0019BF7F:0D94BA38:6AF50F92:vzdump::root@pam:',
];

export const word = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom(...SCRAPS) },
  { weight: 2, arbitrary: fc.string({ unit: 'binary', maxLength: 12 }) },
  { weight: 1, arbitrary: fc.constantFrom(...Object.values(hostileTexts).map((text) => text.slice(0, 200))) },
);

/** Short texts mostly; now and then one scrap again and again, where what grows too fast would show. */
export const text: fc.Arbitrary<string> = fc.oneof(
  { weight: 60, arbitrary: fc.array(word, { maxLength: 8 }).map((words) => words.join('')) },
  { weight: 20, arbitrary: fc.array(word, { maxLength: 8 }).map((words) => words.join(' ')) },
  {
    weight: 1,
    arbitrary: fc
      .tuple(word, word, word, fc.integer({ min: 100, max: 20_000 }))
      .map(([head, again, tail, length]) => `${head}${again.repeat(Math.ceil(length / (again.length || 1)))}${tail}`),
  },
);

/** Any JSON, with these keys as often as not, so that it gets further than the first look. */
export function json(keys: readonly string[], leaves: fc.Arbitrary<unknown> = text): fc.Arbitrary<unknown> {
  const key = fc.oneof({ weight: 9, arbitrary: fc.constantFrom(...keys) }, { weight: 1, arbitrary: word });
  const leaf = fc.oneof(
    { weight: 5, arbitrary: leaves },
    {
      weight: 2,
      arbitrary: fc.constantFrom<unknown>(null, true, false, 0, 1, -1, 1.5, 1e308, 2 ** 53, 1_795_000_000, 103),
    },
  );
  return fc.letrec((tie) => ({
    any: fc.oneof({ maxDepth: 4 }, leaf, tie('object'), tie('list')),
    list: fc.array(tie('any'), { maxLength: 4 }),
    object: fc.array(fc.tuple(key, tie('any')), { maxLength: 7 }).map((pairs) => {
      // As JSON.parse makes it: `__proto__` is a key like any other.
      const made: Record<string, unknown> = {};
      for (const [name, value] of pairs)
        Object.defineProperty(made, name, { value, enumerable: true, writable: true, configurable: true });
      return made;
    }),
  })).any as fc.Arbitrary<unknown>;
}

/** Lines of a log: real ones as often as not, in any order. */
export const log = (real: readonly string[]): fc.Arbitrary<string[]> =>
  fc.array(
    fc.oneof(
      { weight: 5, arbitrary: fc.constantFrom(...real) },
      { weight: 1, arbitrary: text },
      { weight: 2, arbitrary: fc.tuple(fc.constantFrom(...real), text).map(([line, more]) => line + more) },
      { weight: 1, arbitrary: fc.tuple(fc.constantFrom(...real), fc.nat(80)).map(([line, at]) => line.slice(at)) },
    ),
    { maxLength: 25 },
  );
