package Bascule::Guests::Receives;

# receive.end and the question receives: a replication whose sender has died.
#
# Its pvesm import waits on this node until TCP gives up or the sender returns. It then rolls the disk back, even
# under a running guest (seen on PVE 9.2 with OpenZFS 2.3).

use strict;
use warnings;
use utf8;

use Errno ();
use Time::HiRes ();

use Bascule::Answers qw(false fault true unreadable);
use Bascule::Commands qw($DRY_RUN command failure_reason record_dry_run);
use Bascule::Fields qw(a_vmid);
use Bascule::Guests::Recover qw(config_of must_be_away membership settings_in);
use Bascule::Node::Processes qw(process_file processes);
use Bascule::Registry qw(%QUESTION %VERB);
use Bascule::Settings qw($NODE $OWNER $QUESTION_WAIT);
use Bascule::Storage::Config qw(known_storages);
use Bascule::Storage::Volumes qw(is_zfs_here named_disks);
use Bascule::Workers qw(run_in_workers);

my $EXIT_WAIT = 20;
my $NO_RECEIVE = 'there is no unfinished receive';

# Anybody can give a process such a name. One of a container has a second number in NSpid.
sub is_of_node_root {
    my ($pid) = @_;
    my $status = process_file($pid, 'status');
    return $status =~ /^Uid:\s+$OWNER\s/mx && $status !~ /^NSpid:\s+[0-9]+\t[0-9]/mx;
}

# Returns {pid, vmid, volume} if the process receives a disk for a replication job.
sub receiver_of {
    my ($pid) = @_;
    return if !is_of_node_root($pid);
    my $line = process_file($pid, 'cmdline');
    my ($vmid) = $line =~ m{/pvesm\0import(?:\0.*)?\0--?snapshot[\0=]__replicate_([0-9]{3,9})-}sx or return;
    # The sender's version decides whether the volume comes before or after the options. It is only needed for the text.
    my ($volume) = $line =~ m{\0([\w.-]{1,60}:[\w.:/-]{1,139})\0zfs\0}ax;
    return { pid => $pid, vmid => $vmid + 0, volume => $volume // 'a disk' };
}

# Names are compared first, because reading the arguments of a process that hangs can hang too.
sub receivers {
    return map { receiver_of($_->{pid}) } grep { $_->{name} =~ /\A(?:pvesm|perl)\z/x } processes();
}

sub has_guest {
    my ($node, $vmid) = @_;
    return scalar grep { -f config_of($node, $_, $vmid) } qw(lxc qemu);
}

# Returns {vmid, volume} of each disk of this node's guests that ZFS is receiving, whatever the process is called.
sub disks_being_received {
    my $storages = known_storages();
    my %disk;
    for my $path (map { glob config_of($NODE, $_, q{*}) } qw(lxc qemu)) {
        my ($vmid) = $path =~ m{/([0-9]{3,9})[.]conf\z}x or next;
        for my $named (named_disks({ now => settings_in($path, $vmid) })) {
            my ($storage, $volume) = ($storages->{ $named->{storage} }, $named->{volume});
            next if !is_zfs_here($storage) || !$named->{replicated};
            $disk{"$storage->{pool}/$volume/%recv"} = { vmid => $vmid + 0, volume => "$storage->{id}:$volume" };
        }
    }
    return [] if !%disk;
    # ZFS lists this hidden clone only when asked for it by name.
    my $said = command('zfs', [qw(list -H -o name), sort keys %disk], { wait => $QUESTION_WAIT / 2 });
    unreadable(failure_reason($said)) if !defined $said->{code} || grep { !/does[ ]not[ ]exist/x } split /\n/x, $said->{err};
    return [map { $disk{$_} // () } split /\n/x, $said->{out}];
}

# Replication never sends to the node that has the guest. Each is read again, since a migration may just have ended.
sub receives_of_own_guests {
    my @all = receivers();
    # A pool that hangs must not hide the processes.
    my $in_zfs = run_in_workers({ 'receives-in-zfs' => \&disks_being_received }, $QUESTION_WAIT / 4)->{'receives-in-zfs'}{facts};
    # This fails while /etc/pve is away, when no guest would seem to be here.
    membership() if @all;
    my @found = grep { has_guest($NODE, $_->{vmid}) && receiver_of($_->{pid}) } @all;
    my %answer = (receives => [map { +{ %{$_}{qw(vmid volume)} } } @found]);
    my %has_process = map { $_->{vmid} => 1 } @all;
    $answer{unrecognised} = [grep { !$has_process{ $_->{vmid} } && has_guest($NODE, $_->{vmid}) } @{$in_zfs}] if $in_zfs;
    return \%answer;
}

sub must_have_no_sender {
    my ($what, $vmid) = @_;
    return if has_guest($NODE, $vmid);
    my $members = membership();
    my ($owner) = grep { has_guest($_, $vmid) } sort keys %{ $members->{node} };
    fault('not-found', $what, "no node of this cluster has guest $vmid", 'list the guests again') if !defined $owner;
    return must_be_away($what, $members, $owner);
}

sub wait_for_exit {
    my @pids = @_;
    my $end = Time::HiRes::time() + $EXIT_WAIT;
    while (grep { process_file($_, 'status') =~ /^State:\s+[^ZX\s]/mx } @pids) {
        return 0 if Time::HiRes::time() > $end;
        Time::HiRes::sleep(0.05);
    }
    return 1;
}

sub receive_end {
    my ($args) = @_;
    my $what = "the receive of guest $args->{vmid} was not ended";
    my @found = grep { $_->{vmid} == $args->{vmid} } receivers();
    must_have_no_sender($what, $args->{vmid}) if @found;
    # Asking corosync takes time, in which a receiver may have ended.
    my %is_receiver = map { $_->{pid} => 1 } grep { receiver_of($_->{pid}) } @found;
    return { changed => false(), evidence => $NO_RECEIVE } if !%is_receiver;
    # pvesm must die first, and by SIGKILL: it rolls back when its zfs recv fails or a signal interrupts it.
    my @pids = ((sort keys %is_receiver), map { $_->{pid} } grep { $is_receiver{ $_->{parent} } } processes());
    return record_dry_run('kill', ['-KILL', @pids]) if $DRY_RUN;
    for my $pid (@pids) {
        kill 'KILL', $pid or $!{ESRCH} or die "process $pid cannot be killed: $!\n";
    }
    my $ended = 'the receive of ' . join(', ', map { $_->{volume} } @found) . ' was ended';
    # A killed process runs no more code of its own, so the guest need not wait longer for ZFS.
    return { changed => true(), evidence => wait_for_exit(@pids) ? $ended : "$ended, and ZFS is still discarding it" };
}

sub receive_end_probe {
    my ($args) = @_;
    return { state => 'absent', evidence => 'the receive still waits' } if grep { $_->{vmid} == $args->{vmid} } receivers();
    return { state => 'already', evidence => $NO_RECEIVE };
}

$QUESTION{receives} = { run => \&receives_of_own_guests };
# It has a lock of its own, so that it does not wait for a script or a restore in the guest.
$VERB{'receive.end'} = {
    args => { vmid => [\&a_vmid, 1] },
    changes => sub { "receive-$_[0]{vmid}" }, run => \&receive_end, probe => \&receive_end_probe,
};

1;
