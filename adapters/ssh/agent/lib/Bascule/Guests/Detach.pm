package Bascule::Guests::Detach;

# ct.detach: a restored copy lets go of its node's programs and devices, which only root may take away.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_marker a_vmid);
use Bascule::Guests::Config qw(guest_config);
use Bascule::Guests::Running qw(guest_state);
use Bascule::Guests::Unlock qw(carries_marker);
use Bascule::Registry qw(%VERB);

sub tied_to_node {
    my ($config) = @_;
    return grep { /\A(?:hookscript|dev[0-9]{1,3})\z/x } sort keys %{ $config->{now} };
}

sub ct_detach_probe {
    my ($args) = @_;
    my @tied = tied_to_node(guest_config($args->{vmid}));
    return { state => 'already', evidence => 'it has no hook script and no device of the node' } if !@tied;
    return { state => 'absent', evidence => 'it has ' . join ', ', @tied };
}

# Only a container that a run of the bot has made is changed, before its first start. Any other keeps its hook script.
sub ct_detach {
    my ($args) = @_;
    my ($vmid, $marker) = @{$args}{qw(vmid marker)};
    my $what = "CT $vmid was not changed";
    my $config = guest_config($vmid);
    fault('forbidden', $what, "its description does not carry $marker", 'check it, then change it on the node yourself') if !carries_marker($config, $marker);
    my @tied = tied_to_node($config);
    return { vmid => $vmid, removed => [], changed => false() } if !@tied;
    fault('conflict', $what, 'it is locked (' . one_line($config->{now}{lock}) . ')', 'wait until the lock is gone') if $config->{now}{lock};
    fault('conflict', $what, 'it is running', 'shut it down first') if guest_state($vmid) ne 'STOPPED';
    my @set = ('set', $vmid, '--delete', join ',', @tied);
    my $result = $DRY_RUN ? record_dry_run('pct', \@set) : command('pct', \@set, { wait => 60 });
    fault($result->{late} ? 'in-doubt' : 'refused', $what, 'pct said: ' . failure_reason($result), "check pct config $vmid") if !ok($result);
    return { vmid => $vmid, removed => \@tied, changed => true() };
}

$VERB{'ct.detach'} = {
    args => { vmid => [\&a_vmid, 1], marker => [\&a_marker, 1] },
    changes => 'vmid', run => \&ct_detach, probe => \&ct_detach_probe,
};

1;
