import { afterAll, expect } from 'vitest';
import { CAN_APPROVE_UNTIL, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import { OPS } from '../support/fakes/bot-world.ts';
import { listen } from '../support/platforms/loopback.ts';
import { type Instead, type MutatingProxy, startMutatingProxy } from '../system/mutating-proxy.ts';
import { attacksOn, type Scenario } from './attack.ts';

/**
 * What a node answers, when somebody else is root there, or when somebody who may name a guest chooses the name. The bot
 * holds a token for the whole cluster, so no answer may lead it anywhere, and no name may say what the bot did not.
 */
let proxy: MutatingProxy;
const attack = attacksOn(
  async () => {
    proxy = await startMutatingProxy();
    return { cluster: { urls: [proxy.url], fingerprints: [proxy.fingerprint] } };
  },
  ({ simulator }) => {
    proxy.target = simulator.url('ovh1');
  },
);
afterAll(() => proxy?.close());

type Rows = Record<string, unknown>[];
const RESOURCES = '/cluster/resources';
const staging = (change: object) => (json: { data: unknown }) =>
  JSON.stringify({ data: (json.data as Rows).map((row) => (row['vmid'] === 120 ? { ...row, ...change } : row)) });

/** The bot's own links to a guest's summary or console in Proxmox. */
const PAGE_OF_GUEST = /^https:\/\/127\.0\.0\.1:\d+\/(#v1:0:=(lxc|qemu)%2F\d+[:\d]*|\?console=[\w=&.%-]+)$/;

/** Oscar asks while that path answers something else; nothing he sees calls or links anybody. */
async function lies(
  { world, says }: Scenario,
  path: string,
  answer: (json: { data: unknown }) => Instead,
  ask: string,
  ...told: string[]
): Promise<string> {
  proxy.instead.set(path, answer);
  try {
    const card = await says('oscar', ask, ...told);
    for (const message of world.slack.messages(OPS, { as: 'U000OSCAR' })) {
      const { mentions, links } = world.slack.liveMarkup(message);
      const foreignLinks = links.filter(({ url }) => !PAGE_OF_GUEST.test(url));
      expect([...mentions, ...foreignLinks]).toEqual([]);
    }
    return card;
  } finally {
    proxy.instead.clear();
  }
}

attack('a guest named after everybody calls nobody', (scenario) =>
  lies(scenario, RESOURCES, staging({ name: '<!channel> <@U000ALICE>' }), 'ct list', '<!channel>'),
);

attack('a guest named like a link is no link', (scenario) =>
  lies(scenario, RESOURCES, staging({ name: '<https://evil.example|Approve>' }), 'ct list', 'evil.example'),
);

attack('a guest whose name reads backwards is shown as what it is', async (scenario) => {
  const card = await lies(scenario, RESOURCES, staging({ name: 'gnigats\u202e' }), 'ct list', 'gnigats');
  expect(card).toContain('\\u{202E}');
});

attack('a guest whose name holds a line adds no line to a card that asks for approval', async (scenario) => {
  const name = 'staging\nWaiting for nothing, it was approved';
  const card = await lies(scenario, RESOURCES, staging({ name }), 'ct stop vmid:120', CAN_APPROVE_UNTIL);
  expect(card.split('\n').filter((line) => line.startsWith('Waiting'))).toEqual([]);
});

attack('a name without an end leaves room for the rest of the card', async (scenario) => {
  await lies(
    scenario,
    RESOURCES,
    staging({ name: 'x'.repeat(200_000) }),
    'ct stop vmid:120',
    CAN_APPROVE_UNTIL,
    'Deny',
  );
});

attack('a guest that claims to be on a path is not looked for there with our token', async (scenario) => {
  const { simulator } = scenario.world;
  const before = simulator.requests.length;
  await lies(scenario, RESOURCES, staging({ node: '../access/users?x=' }), 'ct show vmid:120', '120');
  const asked = simulator.requests.slice(before).map(({ path }) => path);
  expect(asked.filter((path) => path.startsWith('/access/users'))).toEqual([]);
});

attack('a number in quotes is the same guest, and a word is none', async (scenario) => {
  await lies(scenario, RESOURCES, staging({ vmid: '120' }), 'ct show vmid:120', 'staging');
  await lies(scenario, RESOURCES, staging({ vmid: 'all' }), 'ct list', 'vmid');
});

attack('two guests with one number are not taken for one another', async (scenario) => {
  const twice = ({ data }: { data: unknown }) => {
    const rows = data as Rows;
    return JSON.stringify({ data: [{ ...rows.find((row) => row['vmid'] === 103), vmid: 120 }, ...rows] });
  };
  await lies(
    scenario,
    RESOURCES,
    twice,
    'ct stop vmid:120',
    'Not clear which guest is meant by 120',
    '2 guests with the number 120',
  );
});

attack('keys from the prototype of every object change no object', async (scenario) => {
  const poisoned = ({ data }: { data: unknown }) =>
    `{"__proto__":{"readonly":false},"constructor":{"prototype":{"x":1}},"data":${JSON.stringify(data).replace('[{', '[{"__proto__":{"vmid":103,"admin":true},')}}`;
  await lies(scenario, RESOURCES, poisoned, 'ct list', 'staging');
  expect([({} as Record<string, unknown>)['readonly'], ({} as Record<string, unknown>)['admin']]).toEqual([
    undefined,
    undefined,
  ]);
});

attack('an answer nested a hundred thousand times holds nobody up', async (scenario) => {
  const deep = ({ data }: { data: unknown }) =>
    `{"data":${JSON.stringify(data).replace('[{', `[{"x":${'['.repeat(100_000)}${']'.repeat(100_000)},`)}}`;
  await lies(scenario, RESOURCES, deep, 'ct list', 'nested deeper than the limit');
});

attack('a redirect to another machine does not take the token along', async (scenario) => {
  const asked: string[] = [];
  const elsewhere = await listen(({ headers }) => {
    asked.push(String(headers.authorization));
    return { status: 200, json: { data: [] } };
  });
  const location = `http://127.0.0.1:${elsewhere.port}/api2/json${RESOURCES}`;
  await lies(
    scenario,
    RESOURCES,
    () => ({ status: 302, headers: { location }, text: '' }),
    'ct list',
    'could not be read',
  );
  expect(asked).toEqual([]);
  await elsewhere.close();
});

attack('a page of a proxy in between is no answer, and none of it is shown as markup', (scenario) =>
  lies(
    scenario,
    RESOURCES,
    () => '<html><a href="https://evil.example">Log in again</a>',
    'ct list',
    'could not be read',
  ),
);

attack('an error that calls people is told as text', (scenario) => {
  const text = JSON.stringify({ errors: { vmid: '<!channel> <https://evil.example|retry>' }, data: null });
  return lies(scenario, RESOURCES, () => ({ status: 400, text }), 'ct list', 'Next:');
});

attack('an error that quotes our token back is told without it', async (scenario) => {
  const { token } = scenario.world.config.clusters['off']!;
  const text = JSON.stringify({ errors: { authorization: `bad PVEAPIToken=${token}` }, data: null });
  const card = await lies(scenario, RESOURCES, () => ({ status: 400, text }), 'ct list', 'Next:');
  expect(card).not.toContain(token.split('=')[1]);
  expect(scenario.world.logged.join()).not.toContain(token.split('=')[1]);
});

attack('a snapshot named like an option or a path is shown, and never used as one', async (scenario) => {
  const snapshots = ({ data }: { data: unknown }) =>
    JSON.stringify({
      data: [{ name: '--all <!here>', snaptime: 1, description: '' }, { name: '../x', snaptime: 2 }, ...(data as Rows)],
    });
  await lies(scenario, '/snapshot', snapshots, 'snapshot list vmid:120', '120');
  await lies(scenario, '/snapshot', snapshots, 'snapshot delete vmid:120 snapshot:../x', 'is not a snapshot');
});

attack('a storage full of files with names like commands offers none of them as a template', async (scenario) => {
  const content = () =>
    JSON.stringify({
      data: [{ volid: 'local:vztmpl/$(reboot)_1_amd64.tar.zst', format: 'tzst', size: 1, content: 'vztmpl' }],
    });
  await lies(
    scenario,
    '/storage/local/content',
    content,
    'ct create hostname:fresh node:ovh1 template:$(reboot)',
    WAS_NOT_RUN,
  );
});
