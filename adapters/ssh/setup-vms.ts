import { fail } from '../../src/core/failure.ts';
import { nodeVerbs } from './agent/program.ts';
import { NODE_CONFIG_PATH, NODE_PROGRAM_PATH } from './node-paths.ts';

/** What `bascule setup node --vms` and `--verbs` add to the config of a node. */

/** Throws Failed bad-input unless each is a number or a range, which is safe as a word of a script. */
export function assertVmidRanges(ranges: readonly string[]): void {
  for (const range of ranges) {
    const [first = 0, last = first] = range.split('-').map(Number);
    if (/^[1-9]\d{2,8}(?:-[1-9]\d{2,8})?$/.test(range) && first <= last) continue;
    fail('bad-input', {
      what: 'the set-up of the nodes was not written',
      why: `"${range}" is no range of guests`,
      next: 'write numbers and ranges with commas between them, such as 200-299,305',
    });
  }
}

/**
 * This script is run as `perl - PROGRAM CONFIG ENTRY…`. It prints a line if it adds any. `check` looks at the installed
 * program first, since an older one would refuse the whole config for what it does not know.
 */
const addToListScript = (
  list: 'vms' | 'verbs',
  check: string,
): string => String.raw`# Adds to "${list}" of the node's config. All else stays.
use strict;
use warnings;
no warnings 'once';
my ($program, $path, @wanted) = splice @ARGV;
-f $program && -f $path or die "Bascule is not set up on this node. bascule init --ssh does that\n";
require $program;
($main::CONFIG, $main::OWNER) = ($path, $>);
eval {
${check}
    my $json = JSON::PP->new->utf8->canonical->pretty->indent_length(1);
    my $config = $json->decode(trusted_text($path, 262_144));
    my %has = map { $_ => 1 } @{ $config->{${list}} // [] };
    my @added = grep { !$has{$_}++ } @wanted or exit;
    push @{ $config->{${list}} }, @added;
    my $text = $json->encode($config);
    die { why => 'it would be larger than 256 KiB' } if length $text > 262_144;
    replace_file($path, $text, (stat $path)[2] & 0777);
    print "added to ${list} in $path: @added\n";
    1;
} or die "$path was not changed: " . (ref $@ ? $@->{why} : $@) . "\n";
`;

export const ADD_VMS_SCRIPT = addToListScript(
  'vms',
  `    defined &inside_vm or die { why => "the program is $main::VERSION, and VMs need 1.9.0. First run: bascule node update" };
    my $allowed = node_config()->{vmids};
    for my $range (@wanted) {
        my ($first, $last) = @{ vmid_range($range) };
        grep { $_->[0] <= $last && $_->[1] >= $first } @{$allowed} or die { why => "$range is not in its vmids. Add it there first" };
    }`,
);

export const ADD_VERBS_SCRIPT = addToListScript(
  'verbs',
  `    node_config();
    $main::VERB{$_} or die { why => "the program is $main::VERSION, and has no $_. First run: bascule node update" } for @wanted;`,
);

export const addVmsCommand = (vms: readonly string[]): string[] => [
  'perl',
  '-',
  NODE_PROGRAM_PATH,
  NODE_CONFIG_PATH,
  ...vms,
];

/** Lines of a shell script. */
export function addVmsCommands(vms: readonly string[]): string {
  if (vms.length === 0) return '';
  assertVmidRanges(vms);
  return addToListCommands(ADD_VMS_SCRIPT, vms, 'VMs');
}

/** Throws Failed bad-input for a verb that the program does not have. */
export function addVerbsCommands(verbs: readonly string[]): string {
  const unknown = verbs.find((verb) => !nodeVerbs().includes(verb));
  if (unknown !== undefined)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: `"${unknown}" is no verb of the node program`,
      next: 'bascule doctor names those that a node does not allow',
    });
  return addToListCommands(ADD_VERBS_SCRIPT, verbs, 'verbs');
}

function addToListCommands(script: string, entries: readonly string[], noun: string): string {
  return `told=$(perl - ${NODE_PROGRAM_PATH} ${NODE_CONFIG_PATH} ${entries.join(' ')} <<'BASCULE_END'
${script}BASCULE_END
)
printf '%s\\n' "\${told:-these ${noun} are allowed already}"
[ -z "$told" ] || changed=1
`;
}
