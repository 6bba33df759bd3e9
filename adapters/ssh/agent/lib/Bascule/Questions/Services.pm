package Bascule::Questions::Services;

# system.facts: services in containers, and processes that were killed for lack of memory.

use strict;
use warnings;
use utf8;

use Time::HiRes ();

use Bascule::Answers qw(absent bad_input one_line unreadable);
use Bascule::Commands qw(ok);
use Bascule::Config::Allowances qw($UNIT_NAME);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_text a_vmid checked_args);
use Bascule::Guests::Config qw(local_config);
use Bascule::Guests::Running qw(guest_state inside);
use Bascule::Node::Files qw(file_text folder_names);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($CONFIG $QUESTION_WAIT $ROOT);
use Bascule::Workers qw(run_in_workers);

our @EXPORT_OK = qw(a_unit);

my $MOST_CONTAINERS = 100;
my $MOST_UNITS      = 20;
my $SIDE_BY_SIDE    = 16;

# These properties are read, and get these names in the answer. No other leaves the container: most can hold secrets.
my %UNIT_FACT = (LoadState => 'load', ActiveState => 'active', SubState => 'sub', Result => 'result', Type => 'type', RemainAfterExit => 'remains');

# Patterns, paths, options, job numbers and templates are refused: systemctl would not read them as one unit.
sub a_unit {
    my ($name, $value) = @_;
    return a_text($name, $value, $UNIT_NAME, 'the name of a unit');
}

sub some_units {
    my ($name, $value) = @_;
    bad_input("$name is not a list of 1 to $MOST_UNITS") if ref $value ne 'ARRAY' || !@{$value} || @{$value} > $MOST_UNITS;
    return [map { a_unit($name, $_) } @{$value}];
}

sub containers_with_units {
    my ($name, $value) = @_;
    bad_input("$name is not a list of at most $MOST_CONTAINERS objects")
      if ref $value ne 'ARRAY' || @{$value} > $MOST_CONTAINERS || grep { ref ne 'HASH' } @{$value};
    return [map { checked_args($name, { vmid => [\&a_vmid, 1], units => [\&some_units, 1] }, $_) } @{$value}];
}

# Root in the container writes this text, so only short words and a number are taken from it.
sub services_unit {
    my ($name, $text) = @_;
    my %said = $text =~ /^([A-Za-z]+)=([a-z0-9-]{1,24})$/gmx;
    unreadable('its systemctl printed a form that Bascule does not know') if !$said{LoadState} || !$said{ActiveState};
    my %unit = (name => $name, map { defined $said{$_} ? ($UNIT_FACT{$_} => $said{$_}) : () } keys %UNIT_FACT);
    $unit{restarts} = 0 + $said{NRestarts} if ($said{NRestarts} // '') =~ /\A[0-9]{1,10}\z/x;
    return \%unit;
}

sub services_inside {
    my ($vmid, $units) = @_;
    absent('it is not on this node') if !local_config($vmid);
    # A process that enters a container which is frozen for a backup is frozen too.
    absent('it does not run') if guest_state($vmid) ne 'RUNNING';
    my $properties = join ',', sort(keys %UNIT_FACT), 'NRestarts';
    my $said = inside($vmid, ['systemctl', 'show', '--no-pager', "--property=$properties", '--', @{$units}], { wait => $QUESTION_WAIT / 4, limit => 65_536 });
    unreadable('it has no systemd') if ($said->{code} // 0) == 127 || $said->{err} =~ /not[ ]been[ ]booted[ ]with[ ]systemd/x;
    unreadable('its systemd does not answer') if !ok($said);
    my @blocks = split /\n\n/x, $said->{out};
    unreadable('its systemctl printed a form that Bascule does not know') if @blocks != @{$units};
    return [map { services_unit($units->[$_], $blocks[$_]) } 0 .. $#blocks];
}

sub services_units {
    my ($args) = @_;
    my $config  = node_config();
    my $each    = $QUESTION_WAIT / 4;
    my $latest  = Time::HiRes::time() + $QUESTION_WAIT - 1.5 * $each;
    my @allowed = grep { may_touch($config, $_->{vmid}) } @{ $args->{containers} };
    my %answer  = map { ("units of $_->{vmid}" => { state => 'failed', why => 'other containers took all the time' }) } @allowed;
    while (@allowed && Time::HiRes::time() < $latest) {
        my %work;
        for my $one (splice @allowed, 0, $SIDE_BY_SIDE) {
            $work{"units of $one->{vmid}"} = sub { services_inside($one->{vmid}, $one->{units}) };
        }
        %answer = (%answer, %{ run_in_workers(\%work, $each) });
    }
    my $refused = { state => 'refused', why => "it is not among the vmids of $CONFIG" };
    return { containers => [map { +{ vmid => $_->{vmid}, %{ $answer{"units of $_->{vmid}"} // $refused } } } @{ $args->{containers} }] };
}

my $CGROUPS = '/sys/fs/cgroup';

# Counts the killed processes and how often a limit was reached, in a cgroup and all below it. Returns undef when it is
# gone.
sub services_events {
    my ($path) = @_;
    my %count = (eval { file_text($path) } // '') =~ /^(oom|oom_kill)[ ]([0-9]+)$/gmx;
    return if !defined $count{oom} || !defined $count{oom_kill};
    return { kills => 0 + $count{oom_kill}, atLimit => 0 + $count{oom} };
}

# Proxmox sets the limit on lxc/VMID, and the container sees only lxc/VMID/ns (pve-container, LXC.pm).
sub services_container_kills {
    my ($vmid) = @_;
    my $folder = "$CGROUPS/lxc/$vmid";
    my $inode  = (stat "$ROOT$folder")[1] or return;
    my $all    = services_events("$folder/memory.events") or return;
    my $own    = services_events("$folder/memory.events.local") or return;
    my ($limit) = (eval { file_text("$folder/memory.max") } // return) =~ /\A([0-9]+)$/x;
    return { vmid => 0 + $vmid, cgroup => "$inode", %{$all}, atOwnLimit => $own->{atLimit}, limit => defined $limit ? 0 + $limit : undef };
}

sub services_kills {
    absent('the node does not use cgroup v2') if !defined file_text("$CGROUPS/cgroup.controllers");
    my $config = node_config();
    my %sum = map { $_ => { kills => 0, atLimit => 0 } } qw(own vms);
    for my $name (grep { $_ ne 'lxc' } folder_names($CGROUPS)) {
        my $events = services_events("$CGROUPS/$name/memory.events") or next;
        $sum{ $name eq 'qemu.slice' ? 'vms' : 'own' }{$_} += $events->{$_} for keys %{$events};
    }
    my @vmids = grep { /\A[1-9][0-9]{2,8}\z/x && may_touch($config, $_) } folder_names("$CGROUPS/lxc");
    return { boot => one_line(file_text('/proc/sys/kernel/random/boot_id')), %sum, containers => [map { services_container_kills($_) } @vmids] };
}

$QUESTION{ctunits}  = { run => \&services_units, args => { containers => [\&containers_with_units, 1] } };
$QUESTION{oomkills} = { run => \&services_kills };

1;
