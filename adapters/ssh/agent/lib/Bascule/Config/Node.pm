package Bascule::Config::Node;

# What this node allows.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(fault one_line);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(bytes_of);
use Bascule::Node::Files qw(trusted_text);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($CONFIG);

our @EXPORT_OK = qw(may_touch node_config vmid_range);

my %CONFIG_KEYS = map { $_ => 1 } qw(v vmids vms verbs sudo jump scripts binds siteScripts units mounts privileged jumpToNodes);

# /etc/bascule-node.json: {"v":1, "vmids":["100-199",205], "verbs":["hello",…], "sudo":false, "jump":["name"],
# "scripts":["sha256 of a script that ct.script may run",…] or left out for any, "binds":["tank/photos"],
# "siteScripts":[…], "units":[…], "vms":["200-299"] for the VMs in which accounts, keys and files may be touched,
# "privileged":[105] for the privileged containers that are open, or left out for all, "jumpToNodes":false, "mounts":[…]}
sub node_config {
    my $text = trusted_text($CONFIG, 262_144);
    fault('forbidden', 'nothing was done', "$CONFIG is missing", 'run what bascule setup node --script prints') if !defined $text;
    my $config = eval { JSON::PP->new->utf8->max_depth(32)->decode($text) };
    config_fault('is not a JSON object' . ($@ =~ /at[ ]character[ ]offset[ ]([0-9]+)/x ? ": see character $1" : '')) if ref $config ne 'HASH';
    for my $key (sort keys %{$config}) {
        config_fault('has an unknown setting: ' . one_line(bytes_of($key))) if !$CONFIG_KEYS{$key};
    }
    config_fault('is not of version 1') if !defined $config->{v} || ref $config->{v} || $config->{v} ne '1';
    return {
        vmids   => [map { vmid_range($_) } config_list($config, 'vmids')],
        vms     => [map { vmid_range($_, 'vms') } config_list($config, 'vms', 1)],
        verbs   => { map { $_ => 1 } map { with_implied_verb(known_verb($_)) } config_list($config, 'verbs') },
        sudo    => exists $config->{sudo} ? config_flag($config, 'sudo') : 0,
        jump    => { map { $_ => 1 } map { config_name($_, qr/\A([a-z_][a-z0-9_-]{0,31})\z/x, 'jump') } config_list($config, 'jump', 1) },
        binds   => { map { $_ => 1 } map { config_name($_, qr{\A([A-Za-z][A-Za-z0-9_.: -]*(?:/[A-Za-z0-9_.: -]+)*)\z}x, 'binds') } config_list($config, 'binds', 1) },
        scripts => exists $config->{scripts}
          ? { map { $_ => 1 } map { config_name($_, qr/\A([0-9a-f]{64})\z/x, 'scripts') } config_list($config, 'scripts') }
          : undef,
        privileged => exists $config->{privileged}
          ? [map { vmid_range($_, 'privileged') } config_list($config, 'privileged')]
          : undef,
        jumpToNodes => exists $config->{jumpToNodes} ? config_flag($config, 'jumpToNodes') : undef,
        unchecked => { %{$config}{qw(siteScripts units mounts)} },
    };
}

sub config_fault {
    my ($why) = @_;
    return fault('forbidden', 'nothing was done', "$CONFIG $why", "correct $CONFIG on this node");
}

sub config_list {
    my ($config, $key, $optional) = @_;
    return if $optional && !exists $config->{$key};
    config_fault("has no list named $key") if ref $config->{$key} ne 'ARRAY';
    return @{ $config->{$key} };
}

sub config_flag {
    my ($config, $key) = @_;
    config_fault("says neither true nor false for $key") if !JSON::PP::is_bool($config->{$key});
    return $config->{$key} ? 1 : 0;
}

sub config_name {
    my ($value, $pattern, $key) = @_;
    return $1 if defined $value && !ref $value && $value =~ $pattern;
    return config_fault("has something in $key that is not valid");
}

sub known_verb {
    my ($verb) = @_;
    config_fault('allows a verb that this program does not know: ' . one_line(bytes_of($verb // '')))
      if !defined $verb || ref $verb || !exists $VERB{$verb};
    return $verb;
}

# A guest cannot be taken over safely without receive.end, which configs from before 1.17.0 do not list.
sub with_implied_verb {
    my ($verb) = @_;
    return $verb eq 'guest.adopt' ? ($verb, 'receive.end') : $verb;
}

sub vmid_range {
    my ($text, $key) = @_;
    $key //= 'vmids';
    my ($from, $to) = defined $text && !ref $text && $text =~ /\A([1-9][0-9]{2,8})(?:-([1-9][0-9]{2,8}))?\z/x ? ($1, $2) : ();
    $to //= $from;
    config_fault(qq{has no valid range in $key: write 103 or "100-199"}) if !defined $from || $from > $to;
    return [$from + 0, $to + 0];
}

sub may_touch {
    my ($config, $vmid) = @_;
    for my $range (@{ $config->{vmids} }) {
        return 1 if $vmid >= $range->[0] && $vmid <= $range->[1];
    }
    return 0;
}

1;
