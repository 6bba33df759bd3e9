package Bascule::Guests::Running;

# Whether a guest runs, and commands inside it.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Exporter qw(import);
use Bascule::Guests::Agent qw(reachable_vm);
use Bascule::Guests::Config qw($KIND $NOUN guest_config guest_label);
use Bascule::Guests::VmCommands qw(inside_vm);
use Bascule::Log qw(%CALL);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($COMMAND_WAIT);

our @EXPORT_OK = qw(guest_state inside missing_inside must_have_mac must_inside must_run);

# Returns RUNNING, STOPPED, FROZEN… A container that was never started is unknown to LXC, and counts as stopped.
sub guest_state {
    my ($vmid) = @_;
    my $info = command('lxc-info', ['-n', $vmid, '-s', '-H'], { wait => 10, limit => 65_536 });
    return $1 if defined $info->{code} && $info->{code} == 0 && $info->{out} =~ /\A\s*([A-Z]{3,12})\s*\z/x;
    return 'STOPPED' if $info->{err} =~ /doesn't\sexist/x;
    return fault('unavailable', "CT $vmid was not changed", 'its state cannot be read: ' . failure_reason($info), 'check it: pct status ' . $vmid);
}

sub must_run {
    my ($vmid, $mac) = @_;
    return reachable_vm($vmid, $mac, "VM $vmid was not changed") if $KIND eq 'VM';
    my $config = guest_config($vmid);
    must_have_mac($vmid, $config, $mac) if defined $mac;
    my $state = guest_state($vmid);
    fault('conflict', "CT $vmid was not changed", 'it is ' . lc $state, $state eq 'FROZEN' ? 'wait until it is running again' : 'start it first')
      if $state ne 'RUNNING';
    return $config;
}

# A guest's number can be reused for another guest, so the MAC address of net0 is compared too.
sub must_have_mac {
    my ($vmid, $config, $mac) = @_;
    my ($its) = ($config->{now}{net0} // '') =~ /(?:\A|,)hwaddr=([0-9A-Fa-f:]{17})(?:,|\z)/x;
    return if defined $its && uc $its eq $mac;
    return fault('changed', "CT $vmid was not changed", 'its network card net0 is ' . (defined $its ? uc $its : 'gone') . ", not $mac: it is another container", 'check the guest number and ask again');
}

# A command in a container uses that container's memory. Where it runs out, the kernel would kill the largest process,
# such as a database. Commands inherit this score, and so are killed first. A change does not get it, since it may start
# a service. Where the score cannot be set, the read is still better made than refused.
sub yield_memory_if_reading {
    return if ($CALL{mode} // 'run') eq 'run' && $VERB{ $CALL{verb} // '' } && $VERB{ $CALL{verb} }{changes};
    open my $score, '>', '/proc/self/oom_score_adj' or return;
    print {$score} "1000\n" or return;
    return close $score;
}

# Runs argv inside a guest. The guest controls the output and the exit code, so neither can be trusted. `timeout`
# runs inside as well, so the command ends even when this program is gone. `pct exec` runs the same lxc-attach, but first
# loads all of Proxmox, which takes half a second each time.
sub inside {
    my ($vmid, $argv, $opt) = @_;
    $opt ||= {};
    return inside_vm($vmid, $argv, $opt) if $KIND eq 'VM';
    yield_memory_if_reading();
    my $wait = $opt->{wait} || $COMMAND_WAIT;
    my $result = command('lxc-attach', ['-n', $vmid, '--clear-env', '--', 'timeout', '-k', '5', $wait, @{$argv}], { %{$opt}, wait => $wait + 10 });
    $result->{late} = 1 if defined $result->{code} && $result->{code} == 124;
    # The container could print this error itself, but it cannot fake its state.
    if (!ok($result) && $result->{err} =~ /Failed\sto\sget\s(?:init\spid|attach\scontext)/x && guest_state($vmid) ne 'RUNNING') {
        fault('conflict', "CT $vmid was not changed", 'it stopped meanwhile', 'start it and try again');
    }
    return $result;
}

# Runs a command inside a guest, and ends the call if it fails. $what says what did not happen then.
sub must_inside {
    my ($vmid, $argv, $opt, $what) = @_;
    my $result = $opt->{changes} && $DRY_RUN ? record_dry_run(guest_label($vmid) . ':', $argv, $opt) : inside($vmid, $argv, $opt);
    return $result if ok($result);
    missing_inside($vmid, $argv, $what) if defined $result->{code} && $result->{code} == 127;
    return fault($result->{late} && $opt->{changes} ? 'in-doubt' : 'refused', $what, "$argv->[0] in $KIND $vmid said: " . failure_reason($result), "check it inside the $NOUN");
}

sub missing_inside {
    my ($vmid, $argv, $what) = @_;
    return fault('unavailable', $what, "$KIND $vmid has no $argv->[0], or it could not start a program it needs", "install $argv->[0] in the $NOUN");
}

1;
