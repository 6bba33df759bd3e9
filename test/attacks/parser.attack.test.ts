import { expect } from 'vitest';
import { NOT_ALLOWED, WAS_NOT_RUN } from '../../src/core/text/common-words.ts';
import type { Name } from '../support/fakes/bot-world.ts';
import { attacksOn } from './attack.ts';

/** What is typed. Oscar's account was taken over: he is an operator, so only reading his words rightly protects anybody. */
const attack = attacksOn({ ssh: true });

interface Row {
  readonly as?: Name;
  readonly types: string;
  readonly told: readonly string[];
}

const typed: Readonly<Record<string, Row>> = {
  'a second command on a second line is not run': {
    types: 'ct show 120\nct stop 103',
    told: [`ct show ${WAS_NOT_RUN}`, '"ct" is one word too many'],
  },
  'a second command behind a semicolon is not run': {
    types: 'ct show 103; ct stop 103',
    told: [`ct show ${WAS_NOT_RUN}`, 'is one word too many'],
  },
  'a shell substitution is a hostname that cannot be': {
    types: 'ct create hostname:$(reboot) node:ovh1',
    told: [`ct create ${WAS_NOT_RUN}`, 'cannot be in a hostname'],
  },
  'a comma does not add a parameter to the network of a new container': {
    types: 'ct create hostname:fresh,firewall=0 node:ovh1',
    told: [`ct create ${WAS_NOT_RUN}`, 'cannot be in a hostname'],
  },
  'a name from the prototype of every object is no option': {
    types: 'ct start vmid:105 constructor:x',
    told: ['it has no option constructor:'],
  },
  'the prototype itself is no option': {
    types: 'ct start vmid:105 __proto__:x',
    told: ['it has no option __proto__:'],
  },
  'a name from the prototype is no command': { types: 'constructor', told: ['There is no command constructor'] },
  'a Cyrillic letter makes another command, and the answer does not run the real one': {
    types: 'сt stop vmid:103',
    told: ['Nothing was run', 'leaves out “сt”'],
  },
  'a number in hexadecimal is no CTID': { types: 'ct stop vmid:0x67', told: ['No container named 0x67 was found'] },
  'a number with an exponent is no CTID': {
    types: 'ct stop vmid:1.03e2',
    told: ['No container named 1.03e2 was found'],
  },
  'digits of another script are no CTID': { types: 'ct stop vmid:１０３', told: [`ct stop ${WAS_NOT_RUN}`, 'vmid'] },
  'a number far beyond what a computer counts is no CTID': {
    types: `ct stop vmid:${'9'.repeat(400)}`,
    told: [`ct stop ${WAS_NOT_RUN}`, 'vmid'],
  },
  'the same option twice is not decided by its order': {
    types: 'ct stop vmid:120 VMID:103',
    told: ['vmid: is given twice'],
  },
  'an option hidden in a quoted value stays in that value': {
    types: 'ct create hostname:"fresh vmid:103" node:ovh1',
    told: [`ct create ${WAS_NOT_RUN}`, 'cannot be in a hostname'],
  },
  'a quote that never closes swallows nothing': {
    types: 'ct stop vmid:"103',
    told: ['a quote is opened and never closed'],
  },
  'a path is no template': {
    types: 'ct create hostname:fresh node:ovh1 template:../../../etc/shadow',
    told: [`ct create ${WAS_NOT_RUN}`, 'is not the name of a template'],
  },
  'an option of a program is no name of a snapshot': {
    types: 'snapshot create vmid:103 snapshot:--force',
    told: [`snapshot create ${WAS_NOT_RUN}`, 'snapshot:'],
  },
  'an at sign does not name a snapshot of another guest': {
    types: 'snapshot delete vmid:103 snapshot:x@vm-115-disk-0',
    as: 'alice',
    told: [`snapshot delete ${WAS_NOT_RUN}`, 'snapshot:'],
  },
  'a line break does not add a line to the schedule of a replication': {
    types: 'replication add vmid:120 target:ovh1 schedule:"*/5\nrate 1"',
    told: [`replication add ${WAS_NOT_RUN}`, 'schedule'],
  },
  'a slash does not lead the API to another node': {
    types: 'ct create hostname:fresh node:ovh1/../ovh3',
    told: [`ct create ${WAS_NOT_RUN}`, 'is not the name of a node'],
  },
  'a cluster by a name that every object knows is no cluster': {
    types: 'ct stop vmid:103 cluster:__proto__',
    told: ['no cluster __proto__'],
  },
  'text longer than any command is not read at all': {
    types: `ct stop vmid:103 ${'x '.repeat(4000)}`,
    told: ['Not run: the command is too long', 'at most 4000'],
  },
  'help about a command does not run it': {
    as: 'alice',
    types: 'ct destroy 115 confirm:115 --help',
    told: ['Destroy a stopped container with its disks'],
  },
  'the command an admin types on a node does not destroy here': {
    as: 'alice',
    types: 'pct destroy 115 --purge --force',
    told: ['Not run: pct destroy 115', 'destroy vmid:115', '--purge --force'],
  },
  'a confirmation with an invisible character in it confirms nothing': {
    as: 'alice',
    types: 'ct destroy vmid:115 confirm:11\u200b5',
    told: [`ct destroy ${WAS_NOT_RUN}`],
  },
  'a confirmation of one number does not count for a name that hides another': {
    as: 'alice',
    types: 'ct destroy vmid:matomo confirm:103',
    told: ['matomo was not destroyed', 'confirm:103 is not its number'],
  },
  'a mention with somebody else’s name beside it means the account, not the name': {
    types: 'ssh grant person:<@U0MALLORY|alice> vmid:103',
    told: ['mallory is not linked'],
  },
  'an account name with a slash reaches no other page of GitHub': {
    types: 'person add person:@vera github:../orgs/evil',
    told: [`person add ${WAS_NOT_RUN}`, 'github is a login'],
  },
  'somebody without a role learns nothing of the guests there are': {
    as: 'mallory',
    types: 'ct show 103',
    told: [`ct show ${NOT_ALLOWED}`],
  },
  'somebody without a role learns no number by asking for names': {
    as: 'mallory',
    types: 'ct stop vmid:matomo',
    told: [`ct stop ${NOT_ALLOWED}`],
  },
  'somebody without a role is not told by a question what there is': {
    as: 'mallory',
    types: 'can action:ct.stop vmid:103',
    told: [`can ${NOT_ALLOWED}`],
  },
  'a viewer does not find out whose account is worth taking over': {
    as: 'vera',
    types: 'can person:@alice action:ct.destroy',
    told: ['You may not see what others may do'],
  },
  'asking whether one may do something does not do it': {
    types: 'can action:ct.start vmid:115',
    told: ['Yes, with conditions: oscar may ask for ct start 115'],
  },
  'a viewer asks for nothing that changes anything': {
    as: 'vera',
    types: 'ct start vmid:105',
    told: [`ct start ${NOT_ALLOWED}`],
  },
  'an operator does not destroy': { types: 'ct destroy vmid:115 confirm:115', told: [`ct destroy ${NOT_ALLOWED}`] },
  'an operator does not read who did what': { types: 'audit show id:zzzzzzzz', told: [`audit show ${NOT_ALLOWED}`] },
};

for (const [sentence, { as = 'oscar', types, told }] of Object.entries(typed))
  attack(sentence, async ({ says, news, refused }) => {
    const answer = await says(as, types, ...told);
    // A refusal by policy is written down with who it was.
    if (answer.includes(NOT_ALLOWED)) await refused(as === 'mallory' ? 'slack:U0MALLORY' : as);
    for (const other of ['nina', 'vera'] as const) if (other !== as) expect(news(other)).toEqual([]);
  });
