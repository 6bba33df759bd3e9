package Bascule::Guests::Discard;

# vm.discard: remove the VM that a killed create or clone of the bot has left locked.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_marker a_storage_id a_vmid);
use Bascule::Guests::Config qw(local_vm_config);
use Bascule::Guests::Unlock qw(carries_marker holds_only_lock read_pve_file task_lives upid_parts);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($NODE $NODES $TASKS $VM_PIDS);
use Bascule::Storage::Content qw(storage_content);

our @EXPORT_OK = qw($BOT_USER must_be_unused recent_tasks running_tasks task_log);

# Tasks of the bot are those of a token of the user that `bascule setup pve` makes.
our $BOT_USER = 'bascule@pve';
# A create writes its lock at most this many seconds before its task begins.
my $LOCK_LEAD = 30;
# A copy that has outlived its task gets this many seconds to end.
our $ORPHAN_WAIT = 600;

# Lists the last thousand or more tasks of this node. One that Proxmox has not seen end has neither `end` nor `status`.
sub recent_tasks {
    my %task;
    for my $line (map { split /\n/x, read_pve_file("$TASKS/$_") } qw(active index index.1)) {
        my ($upid, $end, $status) = $line =~ /\A(UPID:[A-Za-z0-9-]+(?::[0-9A-F]{8,9}){3}:[^:\s\/]+:[^:\s\/]*:[^:\s\/]+:)(?:[ ][01]\b)?(?:[ ]([0-9A-F]{8})(?:[ ](.*))?)?\z/x or next;
        $task{$upid} = { %{ upid_parts($upid) }, upid => $upid, end => defined $end ? hex $end : undef, status => $status // '' };
    }
    return @task{ sort keys %task };
}

sub running_tasks {
    return grep { !defined $_->{end} && task_lives($_) } recent_tasks();
}

sub task_log {
    my ($task) = @_;
    return read_pve_file("$TASKS/" . substr($task->{start}, -1) . "/$task->{upid}");
}

# A clone's task is filed under its template's number. Only newer versions of qemu-server log that of the new VM.
sub may_clone_to {
    my ($task, $vmid) = @_;
    my ($made) = task_log($task) =~ /^creating[ ]a[ ]clone[ ]of[ ]VM[ ][0-9]+[ ]with[ ]ID[ ]([0-9]+)$/mx;
    return !defined $made || $made == $vmid;
}

# Lists every task that may have left this lock, whoever began it. A task that ended well has left none.
sub tasks_behind_lock {
    my ($vmid, $lock) = @_;
    my $written = (stat "$NODES/$NODE/qemu-server/$vmid.conf")[9] // return;
    my @tasks = grep { $_->{status} !~ /\A(?:OK|WARNINGS:[ ][0-9]+)\z/x && ($_->{end} // $written) >= $written } recent_tasks();
    return grep { $_->{type} eq 'qmclone' && hex $_->{start} <= $written && may_clone_to($_, $vmid) } @tasks if $lock eq 'clone';
    return grep { $_->{type} =~ /\Aqm(?:create|restore|tunnel)\z/x && $_->{id} eq "$vmid" && hex $_->{start} <= $written + $LOCK_LEAD } @tasks;
}

# Returns the dead tasks of the bot that have left the lock, or ends the call. The caller names no task: it could lie.
sub right_to_discard {
    my ($args, $config) = @_;
    my ($vmid, $lock) = ($args->{vmid}, $config->{now}{lock});
    my $what = "VM $vmid was not removed";
    my $next = "check it on the node: qm config $vmid";
    fault('forbidden', $what, 'its lock is ' . one_line($lock) . ', not that of a create or clone', $next) if $lock ne 'create' && $lock ne 'clone';
    # A create writes all settings at once, and without the lock. A clone writes them after its first disk.
    fault('forbidden', $what, 'it has settings beside the lock, as a VM has that was being restored', $next) if $lock eq 'create' && !holds_only_lock($config);
    fault('forbidden', $what, "its description does not carry $args->{marker}", $next) if !holds_only_lock($config) && !carries_marker($config, $args->{marker});
    fault('forbidden', $what, 'it has snapshots, or has been started', $next) if %{ $config->{sections} } || -e "$VM_PIDS/$vmid.pid";
    my @tasks = tasks_behind_lock($vmid, $lock);
    fault('conflict', $what, 'a task that may be making it is still running', 'wait for that task, or stop it') if grep { task_lives($_) } @tasks;
    fault('forbidden', $what, 'no task of this node is known to have left its lock', $next) if !@tasks;
    my ($foreign) = grep { $_->{type} ne "qm$lock" || $_->{user} !~ /\A\Q$BOT_USER\E!/x } @tasks;
    fault('forbidden', $what, 'its lock may be that of ' . one_line("$foreign->{type} by $foreign->{user}") . ", not of a $lock by a token of $BOT_USER", $next) if $foreign;
    return @tasks;
}

# The program that copies a disk outlives its killed task, and stays in that task's session.
sub copy_goes_on {
    my (@tasks) = @_;
    my %session = map { $_->{pid} => 1 } @tasks;
    for my $path (glob '/proc/[0-9]*/stat') {
        open my $file, '<', $path or next;
        my $stat = readline($file) // '';
        close $file or next;
        return 1 if $stat =~ /\A[0-9]+[ ]\((?:qemu-img[^)]*|dd)\)[ ][^Z][ ][0-9]+[ ][0-9]+[ ]([0-9]+)[ ]/x && $session{$1};
    }
    return 0;
}

# Lists the disks with the VM's number on the storage. The one that was being written is in no configuration yet.
sub disks_with_number {
    my ($args) = @_;
    my ($vmid, $storage) = @{$args}{qw(vmid storage)};
    my @rows = storage_content($storage, '--vmid', $vmid, qw(--content images));
    return map { ($_->{volid} // '') =~ m{\A(\Q$storage\E:(?:$vmid/)?vm-$vmid-(?:disk-[0-9]+|cloudinit)(?:[.][a-z0-9]+)?)\z}x } @rows;
}

# A disk keeps its number when root gives it to another guest, and Proxmox deletes it without asking who uses it.
sub must_be_unused {
    my ($what, $vmid, @disks) = @_;
    for my $path (glob "$NODES/*/qemu-server/*.conf $NODES/*/lxc/*.conf") {
        my ($other) = $path =~ m{/([0-9]+)[.]conf\z}x or next;
        next if $other == $vmid;
        my $text = read_pve_file($path);
        my ($used) = grep { $text =~ /[\s=,]\Q$_\E(?:,|$)/mx } @disks or next;
        fault('forbidden', $what, "$used has its number, and guest $other uses it", "check it on the node: qm config $vmid");
    }
    return;
}

sub discard_with {
    my ($vmid, $program, @arguments) = @_;
    my $result = $DRY_RUN ? record_dry_run($program, \@arguments) : command($program, \@arguments, { wait => 120 });
    return if ok($result);
    return fault($result->{late} ? 'in-doubt' : 'refused', "VM $vmid was not removed", "$program said: " . failure_reason($result), "check it on the node: qm config $vmid");
}

sub must_have_no_disks {
    my ($args) = @_;
    my @disks = disks_with_number($args) or return;
    return fault('refused', "the disks of VM $args->{vmid} were not removed", 'these are there without the VM: ' . join(', ', @disks), 'check whose they are; pvesm free deletes one');
}

sub vm_discard_probe {
    my ($args) = @_;
    my $config = local_vm_config($args->{vmid});
    return { state => 'absent', evidence => 'it is there, locked (' . one_line($config->{now}{lock}) . ')' } if $config && defined $config->{now}{lock};
    return { state => 'already', evidence => $config ? 'it is not locked' : 'it is not on this node' };
}

sub vm_discard {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my $end = time + $ORPHAN_WAIT;
    my $config;
    while (1) {
        $config = local_vm_config($vmid);
        # A plan rehearses this while the number is free, and so learns of older disks, also those that its token cannot see.
        must_have_no_disks($args) if !$config;
        return { vmid => $vmid, changed => false(), evidence => $config ? 'it is not locked' : 'it is not on this node' } if !$config || !defined $config->{now}{lock};
        last if !copy_goes_on(right_to_discard($args, $config));
        fault('conflict', "VM $vmid was not removed", 'qemu-img still writes its disk', 'wait until that has ended') if $DRY_RUN || time >= $end;
        sleep 1;
    }
    my %named = map { (split /,/x, $_)[0] // '' => 1 } values %{ $config->{now} };
    my @disks = disks_with_number($args);
    must_be_unused("VM $vmid was not removed", $vmid, @disks);
    # The lock stays until the end, so that nobody starts the VM or takes its number meanwhile.
    discard_with($vmid, 'pvesh', 'delete', "/nodes/$NODE/storage/$args->{storage}/content/$_") for grep { !$named{$_} } @disks;
    discard_with($vmid, 'qm', 'set', $vmid, qw(--skiplock 1 --protection 0)) if $config->{now}{protection};
    discard_with($vmid, 'qm', 'destroy', $vmid, qw(--skiplock 1 --purge 1));
    # Where a disk cannot be deleted, qm only warns.
    must_have_no_disks($args) if !$DRY_RUN;
    return { vmid => $vmid, changed => true(), evidence => 'it was removed with its disks' };
}

$VERB{'vm.discard'} = {
    args => { vmid => [\&a_vmid, 1], marker => [\&a_marker, 1], storage => [\&a_storage_id, 1] },
    changes => 'vmid', run => \&vm_discard, probe => \&vm_discard_probe,
};

1;
