package Bascule::Guests::Unlock;

# ct.unlock: take the lock of a create that was killed.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_NOFOLLOW O_NONBLOCK O_RDONLY);

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_marker a_vmid an_upid);
use Bascule::Guests::Config qw(guest_config local_config);
use Bascule::Node::Files qw(read_all);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($TASKS);

our @EXPORT_OK = qw(carries_marker holds_only_lock read_pve_file task_lives upid_parts);

# Splits a task id. It names its process by pid and start time, so a reused pid is not mistaken for it.
sub upid_parts {
    my ($upid) = @_;
    my (undef, $node, $pid, $pstart, $start, $type, $id, $user) = split /:/x, $upid;
    return { node => $node, pid => hex $pid, pstart => hex $pstart, start => $start, type => $type, id => $id, user => $user };
}

sub task_lives {
    my ($task) = @_;
    open my $file, '<', "/proc/$task->{pid}/stat" or return 0;
    my $stat = read_all($file, 4096, 'a process');
    close $file or return 0;
    # The start time is field 22. Counting begins after the name in brackets, which may hold anything.
    my @field = split /[ ]/x, $stat =~ /\)[ ](.*)\z/xs ? $1 : '';
    return defined $field[19] && $field[19] == $task->{pstart};
}

# Lists the running tasks of this node that create this guest.
sub running_creates {
    my ($vmid) = @_;
    my $text = read_pve_file("$TASKS/active");
    my @live;
    for my $line (split /\n/x, $text) {
        my ($upid) = $line =~ /\A(UPID:[A-Za-z0-9-]+:[0-9A-F]{8}:[0-9A-F]{8,9}:[0-9A-F]{8}:(?:vzcreate|vzrestore|vzclone|vzmigrate|qmrestore):\Q$vmid\E:[^:\s]+:)/x or next;
        push @live, $upid if task_lives(upid_parts($upid));
    }
    return @live;
}

# Reads one of Proxmox's own files, which root or www-data writes.
sub read_pve_file {
    my ($path) = @_;
    my $file;
    if (!sysopen $file, $path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK) {
        return '' if $!{ENOENT};
        fault('unavailable', 'nothing was done', "$path cannot be read: $!", 'check it on the node');
    }
    my $text = read_all($file, 4_194_304, $path);
    close $file or fault('unavailable', 'nothing was done', "$path cannot be read: $!", 'try again');
    return $text;
}

# Checks that a task is known on this node and has ended. Proxmox keeps its log under the last digit of its start time.
sub ended_task {
    my ($upid) = @_;
    my $task = upid_parts($upid);
    my $folder = substr $task->{start}, -1;
    return -f "$TASKS/$folder/$upid" && !task_lives($task);
}

sub carries_marker {
    my ($config, $marker) = @_;
    return scalar $config->{description} =~ /(?:\A|\s)\Q$marker\E(?:\s|\z)/x;
}

# Since Proxmox VE 9.3, the write that takes the lock also gives the guest an identity in `meta`.
sub holds_only_lock {
    my ($config) = @_;
    return join(',', grep { $_ ne 'meta' } keys %{ $config->{now} }) eq 'lock' && !%{ $config->{sections} };
}

# Returns the evidence that the lock may be removed, or ends the call.
sub right_to_unlock {
    my ($args, $config) = @_;
    my $vmid = $args->{vmid};
    my $what = "CT $vmid was not unlocked";
    fault('conflict', $what, 'a task that creates it is still running', 'wait for that task, or stop it') if running_creates($vmid);
    return "its description carries $args->{marker}" if carries_marker($config, $args->{marker});
    my $bare = holds_only_lock($config) && $config->{description} eq '';
    fault('forbidden', $what, "its description does not carry $args->{marker}", 'check it, then run pct unlock on the node yourself') if !$bare;
    fault('forbidden', $what, 'it holds nothing but the lock, so only the task that created it shows whose it is', 'give the task id (upid) of the create') if !defined $args->{upid};
    my $task = upid_parts($args->{upid});
    fault('forbidden', $what, 'the task given did not create this guest', 'give the task id of the create') if $task->{type} ne 'vzcreate' || $task->{id} ne "$vmid";
    fault('forbidden', $what, 'the task given is unknown on this node, or still runs', 'ask the node that ran the create') if !ended_task($args->{upid});
    return 'it holds nothing but the lock of the ended task given';
}

sub ct_unlock_probe {
    my ($args) = @_;
    my $config = local_config($args->{vmid});
    return { state => 'unknown', evidence => "guest $args->{vmid} is not on this node" } if !$config;
    my $lock = $config->{now}{lock} or return { state => 'already', evidence => 'it is not locked; who unlocked it is not recorded' };
    return { state => 'absent', evidence => 'it is locked (' . one_line($lock) . ')' };
}

sub ct_unlock {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my $config = guest_config($vmid);
    my $lock = $config->{now}{lock};
    return { vmid => $vmid, changed => false(), evidence => 'it is not locked' } if !defined $lock || $lock eq '';
    fault('forbidden', "CT $vmid was not unlocked", 'its lock is ' . one_line($lock) . ', not that of a create', 'check it, then run pct unlock on the node yourself') if $lock ne 'create';
    my $evidence = right_to_unlock($args, $config);
    my $result = $DRY_RUN ? record_dry_run('pct', ['unlock', $vmid]) : command('pct', ['unlock', $vmid], { wait => 60 });
    fault($result->{late} ? 'in-doubt' : 'refused', "CT $vmid was not unlocked", 'pct said: ' . failure_reason($result), 'check pct config ' . $vmid) if !ok($result);
    return { vmid => $vmid, changed => true(), evidence => $evidence };
}

$VERB{'ct.unlock'} = {
    args => { vmid => [\&a_vmid, 1], marker => [\&a_marker, 1], upid => [\&an_upid, 0] },
    changes => 'vmid', run => \&ct_unlock, probe => \&ct_unlock_probe,
};

1;
