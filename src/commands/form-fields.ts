import type { FormField, MenuEntry, MenuOption } from '../core/chat/chat.ts';
import { SCRIPT_COMMAND_OPTIONS } from '../core/site/site-scripts.ts';
import { capitalize } from '../core/text/format.ts';

/** Decides for every form on every platform what its fields are called, and which of them are shown at first. */

/** Discord takes no longer label. */
const MAX_LABEL_LENGTH = 45;

/** A key is an option, or an option of one command or verb where it means something else. */
const LABELS = new Map(
  Object.entries({
    account: 'What becomes of the Linux account',
    action: 'Command',
    address: 'IPv4 address',
    address6: 'IPv6 address',
    at: 'When to run it',
    backup: 'Backup job',
    before: 'Older than',
    bridge: 'Bridge or vnet',
    card: 'Network card',
    cluster: 'Cluster',
    command: 'Command, or a word to search for',
    confirm: 'The number again',
    cores: 'Cores',
    disk: 'Disk size',
    'disk add backup': 'Back it up',
    'disk add path': 'Mount point in a container',
    'disk add replicate': 'Replicate it',
    'disk attach backup': 'Back it up',
    'disk attach instead': 'In place of which disk',
    'disk attach path': 'Mount point in a container',
    'disk attach replicate': 'Replicate it',
    docker: 'Allow Docker',
    domain: 'Domain',
    down: 'Guests may go down',
    failback: 'Move back to the preferred node',
    for: 'For how long',
    from: 'From which backup',
    'file restore from': 'Which version',
    'file show from': 'Which version',
    gateway: 'IPv4 gateway',
    gateway6: 'IPv6 gateway',
    github: 'GitHub login',
    graph: 'Graph of the last',
    hostname: 'Name',
    'rename hostname': 'New name',
    'restore hostname': 'Name of the copy',
    image: 'Image or template',
    job: 'Job',
    jump: 'Via the jump host',
    keep: 'What to keep',
    kind: 'Kind of alert',
    memory: 'Memory',
    mount: 'Bind mount',
    name: 'Name of the Linux account',
    'restore network': 'Connect it to the network',
    node: 'Node',
    nodes: 'Nodes that may run it',
    notes: 'Notes',
    onboot: 'Start at boot',
    only: 'Only remove old keys',
    path: 'File or folder',
    person: 'Person',
    'create person': 'SSH access for',
    'vm create person': 'Owner',
    'create for': 'SSH access for how long',
    'create until': 'SSH access until when',
    pool: 'Pool',
    port: 'Port of the web site',
    protection: 'Protect against removal',
    overwrite: 'Overwrite the original',
    reason: 'Reason',
    regular: 'This happens regularly',
    replicas: 'What becomes of its replicas',
    replicate: 'Replicate to',
    rule: 'House rule',
    'file undo id': 'Id of the restore',
    schedule: 'Schedule',
    seen: 'How you know that its node is off',
    setup: 'Setup script',
    signature: 'Signature',
    snapshot: 'Snapshot',
    start: 'Start it afterwards',
    state: 'State',
    stopped: 'If the container is stopped',
    storage: 'Storage',
    strict: 'Only on these nodes',
    sudo: 'May become root',
    swap: 'Swap',
    system: 'System',
    tags: 'Tags',
    target: 'To which node',
    template: 'Template',
    timeout: 'How long to wait',
    vlan: 'VLAN tag',
    unit: 'Service',
    until: 'Until when',
    user: 'Linux account',
    vmid: 'Guest',
    'create vmid': 'Number (vmid)',
    volume: 'Which disk',
    'delete volume': 'Which backup',
  }),
);

/** Beside the required and the positional options, these matter enough to be shown at first. A key is a command or verb. */
const MAIN_OPTIONS = new Map<string, readonly string[]>(
  Object.entries({
    'vm create': ['image', 'disk', 'memory'],
    'backup add': ['schedule', 'storage', 'keep'],
    'ct create': ['template', 'disk', 'memory'],
    resize: ['cores', 'memory', 'disk'],
    'disk attach': ['instead', 'path'],
    'disk move': ['volume'],
    recover: ['seen'],
    'file restore': ['overwrite'],
    'ha set': ['nodes', 'state'],
    'node drain': ['for'],
    'node log': ['since', 'until'],
    'node update': ['reboot', 'down'],
    'readonly on': ['for'],
    set: ['tags', 'notes', 'onboot', 'pool', 'address'],
    'ssh grant': ['for', 'sudo'],
    'task list': ['node', 'failed', 'since'],
  }),
);

const verbOf = (command: string): string => command.replace(/.* /, '');

function listedLabel(command: string, option: string): string | undefined {
  // A site names its scripts and their options itself, and may mean something else by `name` or `user`.
  if (command.startsWith('script ')) return SCRIPT_COMMAND_OPTIONS.includes(option) ? LABELS.get(option) : undefined;
  return LABELS.get(`${command} ${option}`) ?? LABELS.get(`${verbOf(command)} ${option}`) ?? LABELS.get(option);
}

/** An option that is not listed is called by the beginning of its summary, or by its name where that is too long. */
export function labelOfOption(command: string, { name, summary }: Pick<MenuOption, 'name' | 'summary'>): string {
  const listed = listedLabel(command, name);
  if (listed !== undefined) return listed;
  const beginning = summary.replace(/(?:[:;,] | \().*/s, '').trim();
  // A summary such as `yes: on no other node` begins with a value, which says nothing as a label.
  const isLabel = /^\p{Lu}/u.test(beginning) && beginning.length <= MAX_LABEL_LENGTH;
  return isLabel ? beginning : capitalize(name.replaceAll('-', ' '));
}

/** The hint below a field is the option's summary, without a first clause that only repeats the label. */
export function hintOfOption(command: string, option: Pick<MenuOption, 'name' | 'summary'>): string {
  const [first, rest = ''] = option.summary.split(/[:;] (.*)/s);
  return first === labelOfOption(command, option) ? rest : option.summary;
}

/**
 * The fields of a command's form, those that are shown at first before the folded ones. A field with a value is never
 * folded, so that nothing is sent that the person has not seen.
 */
export function formFields(
  { name: command, options }: MenuEntry,
  positional: readonly string[],
  values: Readonly<Record<string, string>>,
): readonly FormField[] {
  const listed = MAIN_OPTIONS.get(command) ?? MAIN_OPTIONS.get(verbOf(command)) ?? [];
  const main = new Set([...positional, ...listed, 'cluster']);
  const fields = options.map((option) => ({
    ...option,
    label: labelOfOption(command, option),
    summary: hintOfOption(command, option),
    value: values[option.name],
  }));
  // A site gives its script few options, and a default that nobody sees may be `dry:false`.
  const isOfScript = (name: string) => command.startsWith('script ') && !SCRIPT_COMMAND_OPTIONS.includes(name);
  const matters = ({ name, required, value }: FormField) =>
    required || main.has(name) || isOfScript(name) || value !== undefined;
  const first = fields.filter(matters);
  const rest = fields.filter((field) => !matters(field));
  // One field takes no more room than the button that would show it.
  if (rest.length <= 1) return [...first, ...rest];
  return [...first, ...rest.map((field) => ({ ...field, isFolded: true }))];
}
