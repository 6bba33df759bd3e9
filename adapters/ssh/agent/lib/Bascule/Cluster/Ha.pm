package Bascule::Cluster::Ha;

# ha.*: guests under HA, and on which nodes it may run them.
# The API wants Sys.Console on / for this, which is a shell on every node.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(bad_input false fault true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Config::Node qw(may_touch);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_marker a_text a_vmid);
use Bascule::Guests::Unlock qw(read_pve_file);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($CONFIG);

our @EXPORT_OK = qw(ha_entries);

our $HA_FOLDER = '/etc/pve/ha';

sub a_ha_type {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(ct|vm)\z/x, 'ct or vm');
}

sub a_ha_state {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A(started|stopped|disabled|ignored)\z/x, 'started, stopped, disabled or ignored');
}

sub a_ha_name {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A([A-Za-z][A-Za-z0-9_-]{1,62})\z/x, 'the name of a rule or group');
}

sub no_or_name {
    my ($name, $value) = @_;
    return defined $value && !ref $value && $value eq '' ? '' : a_ha_name($name, $value);
}

# The list reads ovh1:2,ovh3:1, and HA prefers the higher number.
sub ha_nodes {
    my ($name, $value) = @_;
    my $node = qr/[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?(?:[:][0-9]{1,3})?/x;
    return a_text($name, $value, qr/\A($node(?:,$node){0,63})\z/x, 'a list of nodes (ovh1:2,ovh3:1)');
}

sub ha_guests {
    my ($name, $value) = @_;
    bad_input("$name is not a list") if ref $value ne 'ARRAY';
    bad_input("$name has more than 200 guests") if @{$value} > 200;
    return [map { a_text("$name\[$_]", $value->[$_], qr/\A((?:ct|vm):[1-9][0-9]{2,8})\z/x, 'a guest as HA calls it (ct:103)') } 0 .. $#{$value}];
}

# Reads one of HA's files. Its entries are keyed by id: ct:103, or the name of a rule or group.
sub ha_entries {
    my ($file) = @_;
    my (%entry, $now);
    for my $line (split /\n/x, read_pve_file("$HA_FOLDER/$file.cfg")) {
        if ($line =~ /\A([a-z-]+):\s*(\S+)\s*\z/x) {
            my ($type, $name) = ($1, $2);
            $now = $entry{ $file eq 'resources' ? "$type:$name" : $name } = { type => $type };
        }
        elsif ($now && $line =~ /\A\s+([a-z_-]+)\s+(.*?)\s*\z/x) { $now->{$1} = $2 }
    }
    return \%entry;
}

# Sorts lists and fills in defaults, so that equal settings compare equal.
sub ha_normalized {
    my ($key, $value) = @_;
    return 'started' if $key eq 'state' && (($value // '') eq '' || $value eq 'enabled');
    return $value // 1 if $key eq 'failback' || $key eq 'auto-rebalance';
    return $value || 0 if $key eq 'strict' || $key eq 'restricted' || $key eq 'nofailback';
    return join ',', sort map { s/[:]0\z//xr } split /[,;\s]+/x, $value // '' if $key eq 'nodes' || $key eq 'resources';
    return $value // '';
}

sub ha_differs {
    my ($now, $wanted) = @_;
    return grep { ha_normalized($_, $now->{$_}) ne ha_normalized($_, $wanted->{$_}) } sort keys %{$wanted};
}

# This and the next two turn a verb's arguments into (file, id, wanted settings). Undefined settings mean that the entry
# should be gone.
sub ha_resource {
    my ($args) = @_;
    my %wanted = map { $_ => $args->{$_} } grep { defined $args->{$_} } qw(state failback group);
    $wanted{'auto-rebalance'} = $args->{rebalance} if defined $args->{rebalance};
    return ('resources', "$args->{type}:$args->{vmid}", \%wanted);
}

sub ha_rule {
    my ($args) = @_;
    return ('rules', $args->{rule}, undef) if !@{ $args->{guests} };
    return ('rules', $args->{rule}, { resources => join(',', @{ $args->{guests} }), nodes => $args->{nodes}, strict => $args->{strict} });
}

sub ha_group {
    my ($args) = @_;
    return ('groups', $args->{group}, undef) if !defined $args->{nodes};
    return ('groups', $args->{group}, { nodes => $args->{nodes}, restricted => $args->{strict} // 0, nofailback => ($args->{failback} // 1) ? 0 : 1 });
}

# A negative rule lists the nodes to avoid, so the same settings would mean the opposite there (Proxmox VE 9.2).
sub prefers_nodes {
    my ($rule) = @_;
    return $rule->{type} eq 'node-affinity' && ($rule->{affinity} // 'positive') eq 'positive';
}

sub ha_probe {
    my ($marker, $file, $id, $wanted) = @_;
    my $now = ha_entries($file)->{$id};
    return { state => $wanted ? 'absent' : 'already', evidence => "HA has no $id" } if !$now;
    return { state => 'absent', evidence => "HA has $id" } if !$wanted;
    return { state => 'absent', evidence => "$id is another kind of rule" } if $file eq 'rules' && !prefers_nodes($now);
    my @differs = ha_differs($now, $wanted);
    return { state => 'absent', evidence => "$id has other settings: " . join ', ', @differs } if @differs;
    my $ours = defined $marker && ($now->{comment} // '') =~ /(?:\A|\s)\Q$marker\E(?:\s|\z)/x;
    return { state => $ours ? 'done' : 'already', evidence => "$id is so" };
}

# A rule or group affects every guest in it, so this node must allow each guest that would change.
sub ha_must_allow_guests {
    my ($config, $id, @guests) = @_;
    for my $guest (@guests) {
        my ($vmid) = $guest =~ /([0-9]+)\z/x;
        fault('forbidden', "$id was not changed", "this node does not allow guest $vmid, which is in it", "add it to vmids in $CONFIG") if !may_touch($config, $vmid);
    }
    return;
}

sub ha_run {
    my ($id, @argv) = @_;
    my $result = $DRY_RUN ? record_dry_run('ha-manager', \@argv) : command('ha-manager', \@argv, { wait => 60 });
    fault($result->{late} ? 'in-doubt' : 'refused', "HA was not changed: $id", 'ha-manager said: ' . failure_reason($result), 'on the node: ha-manager status') if !ok($result);
    return { id => $id, changed => true() };
}

sub ha_options {
    my ($wanted) = @_;
    return map { $_ eq 'group' && $wanted->{$_} eq '' ? ('--delete', 'group') : ("--$_", $wanted->{$_}) } sort keys %{$wanted};
}

sub ha_add {
    my ($args) = @_;
    my ($file, $id, $wanted) = ha_resource($args);
    my $now = ha_entries($file)->{$id};
    fault('conflict', "HA was not changed: $id", 'it is under HA already, with other settings', 'on the node: ha-manager config') if $now && ha_differs($now, $wanted);
    return { id => $id, changed => false() } if $now;
    return ha_run($id, 'add', $id, ha_options($wanted), '--comment', $args->{marker});
}

sub ha_set {
    my ($args) = @_;
    my ($file, $id, $wanted) = ha_resource($args);
    bad_input('neither state, failback, rebalance nor group is given') if !%{$wanted};
    my $now = ha_entries($file)->{$id};
    fault('not-found', "HA was not changed: $id", 'it is not under HA', 'on the node: ha-manager config') if !$now;
    return { id => $id, changed => false() } if !ha_differs($now, $wanted);
    return ha_run($id, 'set', $id, ha_options($wanted));
}

sub ha_remove {
    my ($args) = @_;
    my ($file, $id) = ha_resource($args);
    return { id => $id, changed => false() } if !ha_entries($file)->{$id};
    return ha_run($id, 'remove', $id);
}

sub ha_set_rule {
    my ($args, $config) = @_;
    my (undef, $id, $wanted) = ha_rule($args);
    bad_input('nodes and strict are needed for a rule with guests') if $wanted && !(defined $args->{nodes} && defined $args->{strict});
    my $now = ha_entries('rules')->{$id};
    fault('conflict', "HA was not changed: $id", 'it is not a rule of preferred nodes', 'change it in Proxmox, under Datacenter and HA') if $now && !prefers_nodes($now);
    my %before = map { $_ => 1 } split /[,;\s]+/x, $now ? $now->{resources} // '' : '';
    my %after = map { $_ => 1 } @{ $args->{guests} };
    my @differs = $now && $wanted ? ha_differs($now, $wanted) : ('nodes');
    my $whole = grep { $_ ne 'resources' } @differs;
    my %either = (%before, %after);
    ha_must_allow_guests($config, $id, grep { $whole || !$before{$_} != !$after{$_} } sort keys %either);
    return { id => $id, changed => false() } if $wanted ? $now && !@differs : !$now;
    return ha_run($id, 'rules', 'remove', $id) if !$wanted;
    return ha_run($id, 'rules', $now ? 'set' : 'add', 'node-affinity', $id, ha_options($wanted));
}

sub ha_set_group {
    my ($args, $config) = @_;
    my (undef, $id, $wanted) = ha_group($args);
    my $now = ha_entries('groups')->{$id};
    my $guests = ha_entries('resources');
    ha_must_allow_guests($config, $id, grep { ($guests->{$_}{group} // '') eq $id } sort keys %{$guests});
    return { id => $id, changed => false() } if $wanted ? $now && !ha_differs($now, $wanted) : !$now;
    return ha_run($id, 'groupremove', $id) if !$wanted;
    return ha_run($id, $now ? 'groupset' : 'groupadd', $id, ha_options($wanted));
}

my %HA_GUEST = (vmid => [\&a_vmid, 1], type => [\&a_ha_type, 1]);
my %HA_SETTINGS = (failback => [\&a_flag, 0], group => [\&no_or_name, 0]);

$VERB{'ha.add'} = {
    args => { %HA_GUEST, %HA_SETTINGS, state => [\&a_ha_state, 1], marker => [\&a_marker, 1] },
    changes => 'ha', run => \&ha_add, probe => sub { return ha_probe($_[0]{marker}, ha_resource($_[0])) },
};
$VERB{'ha.set'} = {
    args => { %HA_GUEST, %HA_SETTINGS, state => [\&a_ha_state, 0], rebalance => [\&a_flag, 0] },
    changes => 'ha', run => \&ha_set, probe => sub { return ha_probe(undef, ha_resource($_[0])) },
};
$VERB{'ha.remove'} = {
    args => {%HA_GUEST},
    changes => 'ha', run => \&ha_remove, probe => sub { return ha_probe(undef, (ha_resource($_[0]))[0, 1], undef) },
};
$VERB{'ha.rule'} = {
    args => { rule => [\&a_ha_name, 1], guests => [\&ha_guests, 1], nodes => [\&ha_nodes, 0], strict => [\&a_flag, 0] },
    changes => 'ha', run => \&ha_set_rule, probe => sub { return ha_probe(undef, ha_rule($_[0])) },
};
$VERB{'ha.group'} = {
    args => { group => [\&a_ha_name, 1], nodes => [\&ha_nodes, 0], strict => [\&a_flag, 0], failback => [\&a_flag, 0] },
    changes => 'ha', run => \&ha_set_group, probe => sub { return ha_probe(undef, ha_group($_[0])) },
};

1;
