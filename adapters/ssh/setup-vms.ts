import { fail } from '../../src/core/failure.ts';
import { NODE_CONFIG_PATH, NODE_PROGRAM_PATH } from './node-paths.ts';

/** What `bascule setup node --vms` adds to the config of a node. */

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
 * This script is run as `perl - PROGRAM CONFIG RANGE…`. It prints a line if it adds any. It looks at the installed
 * program first, since an older one would refuse the whole config for the new list.
 */
export const ADD_VMS_SCRIPT = String.raw`# Adds VMs to "vms" of the node's config. All else stays.
use strict;
use warnings;
no warnings 'once';
my ($program, $path, @wanted) = splice @ARGV;
-f $program && -f $path or die "Bascule is not set up on this node. bascule init --ssh does that\n";
require $program;
defined &inside_vm or die "the program is $main::VERSION, and VMs need 1.9.0. First run: bascule node update\n";
($main::CONFIG, $main::OWNER) = ($path, $>);
eval {
    my $allowed = node_config()->{vmids};
    for my $range (@wanted) {
        my ($first, $last) = @{ vmid_range($range) };
        grep { $_->[0] <= $last && $_->[1] >= $first } @{$allowed} or die { why => "$range is not in its vmids. Add it there first" };
    }
    my $json = JSON::PP->new->utf8->canonical->pretty->indent_length(1);
    my $config = $json->decode(trusted_text($path, 262_144));
    my %has = map { $_ => 1 } @{ $config->{vms} // [] };
    my @added = grep { !$has{$_}++ } @wanted or exit;
    push @{ $config->{vms} }, @added;
    my $text = $json->encode($config);
    die { why => 'it would be larger than 256 KiB' } if length $text > 262_144;
    replace_file($path, $text, (stat $path)[2] & 0777);
    print "added to vms in $path: @added\n";
    1;
} or die "$path was not changed: " . (ref $@ ? $@->{why} : $@) . "\n";
`;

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
  return `told=$(${addVmsCommand(vms).join(' ')} <<'BASCULE_END'
${ADD_VMS_SCRIPT}BASCULE_END
)
printf '%s\\n' "\${told:-these VMs are allowed already}"
[ -z "$told" ] || changed=1
`;
}
