package Bascule::Guests::Stuck;

# guest.unlock, task.stop, guest.rehome: a guest that is stuck.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(false fault one_line true);
use Bascule::Cluster::Ha qw(ha_entries);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Config::Node qw(may_touch);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_node a_text a_vmid an_upid);
use Bascule::Guests::Discard qw(running_tasks);
use Bascule::Guests::Recover qw(
    %GUEST config_of guest_return_probe is_member membership move_config must_be_quorate must_be_stopped settings_in
);
use Bascule::Guests::Unlock qw(read_pve_file upid_parts);
use Bascule::Node::Files qw(file_text);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($HA_STATUS $NODE $NODES);
use Bascule::Storage::Config qw(disk_settings known_storages);
use Bascule::Storage::Content qw(storage_content);
use Bascule::Storage::Volumes qw(pool_of require_storage);

our @EXPORT_OK = qw(must_rest_in_ha);

# A hibernated VM and a mounted container keep their lock without a task, so those two are not among these.
my $TASK_LOCK = join '|',
  qw(backup clone create destroyed disk fstrim migrate rollback snapshot snapshot-delete suspending);

sub a_task_lock {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A($TASK_LOCK)\z/x, 'a lock that a task leaves behind');
}

sub own_settings {
    my ($args) = @_;
    return settings_in(config_of($NODE, $args->{type}, $args->{vmid}), $args->{vmid});
}

# The bot has the same rule, in src/core/pve/locks.ts. A backup of several guests names none, and a clone its original.
sub task_explains_lock {
    my ($task, $vmid, $lock) = @_;
    my ($type, $id) = @{$task}{qw(type id)};
    return $lock eq 'backup' && ($id eq '' || $id eq "$vmid") if $type eq 'vzdump';
    return 1 if ($type eq 'qmclone' && $lock eq 'clone') || ($type eq 'vzclone' && $lock eq 'create');
    return $type !~ /\A(?:vnc|spice|term)proxy\z/x && $id =~ /(?:\A|>)$vmid(?:-|\z)/x;
}

sub change_with {
    my ($what, $next, $program, @arguments) = @_;
    my $result = $DRY_RUN ? record_dry_run($program, \@arguments) : command($program, \@arguments, { wait => 40 });
    return if ok($result);
    return fault($result->{late} ? 'in-doubt' : 'refused', $what, "$program said: " . failure_reason($result), $next);
}

sub guest_unlock_probe {
    my ($args) = @_;
    my $lock = own_settings($args)->{lock} or return { state => 'already', evidence => 'it is not locked' };
    return { state => 'absent', evidence => 'it is locked (' . one_line($lock) . ')' };
}

sub guest_unlock {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my $what = "guest $vmid was not unlocked";
    my $lock = own_settings($args)->{lock} or return { changed => false(), evidence => 'it is not locked' };
    fault('changed', $what, 'its lock is ' . one_line($lock) . " now, not $args->{lock}", 'ask again')
      if $lock ne $args->{lock};
    my ($task) = grep { task_explains_lock($_, $vmid, $lock) } running_tasks();
    fault('conflict', $what, 'a running task may hold the lock: ' . one_line($task->{upid}), 'wait for it, or stop it')
      if $task;
    my $tool = $args->{type} eq 'lxc' ? 'pct' : 'qm';
    change_with($what, "on the node: $tool config $vmid", $tool, 'unlock', $vmid);
    return { changed => true(), evidence => "its lock ($args->{lock}) was removed" };
}

# Proxmox signals whichever process a task id names, so only an id from its own list of running tasks is passed on.
sub running_task {
    my ($upid) = @_;
    my ($task) = grep { $_->{upid} eq $upid } running_tasks();
    return $task;
}

# A backup of several guests ends for all of them, and its id does not say which they are.
sub must_be_task_of {
    my ($what, $args, $config) = @_;
    my $task = upid_parts($args->{upid});
    my $next = 'stop it in Proxmox';
    fault('forbidden', $what, "it is a task of $task->{node}", 'ask that node') if $task->{node} ne $NODE;
    # The tasks of Ceph's disks have numbers as their ids too.
    my $is_for_guests = $task->{type} =~ /\A(?:(?:qm|vz|ha)[a-z]+|resize|move_volume|(?:push|pull)_file)\z/x;
    return if $is_for_guests && $task->{id} eq "$args->{vmid}";
    fault('forbidden', $what, "it is no task of guest $args->{vmid}", $next)
      if $task->{type} ne 'vzdump' || $task->{id} ne '';
    my @guests = map { m{/([0-9]+)[.]conf\z}x } glob "$NODES/$NODE/lxc/*.conf $NODES/$NODE/qemu-server/*.conf";
    fault('forbidden', $what, 'it may back up guests that this node does not allow', $next)
      if grep { !may_touch($config, $_) } @guests;
    return;
}

sub task_stop_probe {
    my ($args) = @_;
    return { state => 'absent', evidence => 'the task still runs' } if running_task($args->{upid});
    return { state => 'already', evidence => 'the task has ended' };
}

sub task_stop {
    my ($args, $config) = @_;
    my $what = 'the task was not stopped';
    must_be_task_of($what, $args, $config);
    return { changed => false(), evidence => 'the task has ended' } if !running_task($args->{upid});
    change_with($what, 'stop it in Proxmox', 'pvesh', 'delete', "/nodes/$NODE/tasks/$args->{upid}");
    return { changed => true(), evidence => 'the task was told to stop' };
}

# The kernel knows this without touching a disk. It has no entry for a pool that is not imported.
sub is_on_failed_pool {
    my ($storage) = @_;
    return 0 if $storage->{type} ne 'zfspool' || !defined $storage->{pool} || !defined file_text('/proc/spl/kstat/zfs/arcstats');
    my $state = file_text('/proc/spl/kstat/zfs/' . pool_of($storage->{pool}) . '/state');
    return !defined $state || $state =~ /\A(?:SUSPENDED|FAULTED|UNAVAIL)$/x;
}

# Any other storage that cannot be listed ends the call, so that its disks do not count as missing.
sub lacks_a_disk {
    my ($vmid, $now) = @_;
    my $storages = known_storages();
    for my $key (sort grep { /\A(?:rootfs|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]+)\z/x } keys %{$now}) {
        my $disk = disk_settings($now->{$key});
        next if ($disk->{media} // '') eq 'cdrom';
        my ($id, $name) = $disk->{volume} =~ m{\A([A-Za-z][A-Za-z0-9_.-]*):(?:.*/)?([^/]+)\z}x or next;
        my $storage = require_storage("guest $vmid was not moved", $storages, $id);
        return 1 if !$storage->{here} || is_on_failed_pool($storage);
        return 1 if !grep { ($_->{volid} // '') =~ m{[:/]\Q$name\E\z}x } storage_content($id);
    }
    return 0;
}

# Only in the state stopped does HA follow a config that was moved (pve-ha-manager 5.2, source).
sub must_rest_in_ha {
    my ($what, $id) = @_;
    my $status = eval { JSON::PP->new->utf8->decode(read_pve_file($HA_STATUS))->{service_status}{$id}{state} };
    my $resource = ha_entries('resources')->{$id};
    # HA forgets the status of a guest that it is told to ignore.
    return if !defined $status && (!$resource || ($resource->{state} // '') eq 'ignored');
    return if ($resource->{state} // '') eq 'disabled' && ($status // '') eq 'stopped';
    return fault('conflict', $what, 'HA does not report it as disabled and stopped', 'on the node: ha-manager status');
}

# The node that has the config gives it away, since only there nothing else can hold the guest.
sub guest_rehome {
    my ($args) = @_;
    my ($vmid, $type, $to) = @{$args}{qw(vmid type to)};
    my $what = "guest $vmid was not moved to $to";
    my $members = membership();
    must_be_quorate($what, $members);
    fault('conflict', $what, "$to is not online", 'choose another node') if !is_member($members, $to);
    my ($old, $new) = map { config_of($_, $type, $vmid) } $members->{here}, $to;
    return { node => $to, changed => false() } if -f $new;
    my $now = settings_in($old, $vmid);
    fault('conflict', $what, 'it is locked (' . one_line($now->{lock}) . ')', 'unlock it first') if $now->{lock};
    fault('conflict', $what, 'all its disks are on this node', 'migrate it instead') if !lacks_a_disk($vmid, $now);
    must_be_stopped($what, $vmid, $type, 'migrate it instead');
    # A plan rehearses this before its first step has disabled the guest.
    must_rest_in_ha($what, ($type eq 'lxc' ? 'ct' : 'vm') . ":$vmid") if !$DRY_RUN;
    move_config($what, $old, $new);
    return { node => $to, changed => true() };
}

$VERB{'guest.unlock'} = {
    args => { %GUEST, lock => [\&a_task_lock, 1] },
    changes => 'vmid', run => \&guest_unlock, probe => \&guest_unlock_probe,
};
# It has a lock of its own: a call that hangs together with the task may hold that of the guest.
$VERB{'task.stop'} = {
    args => { vmid => [\&a_vmid, 1], upid => [\&an_upid, 1] },
    changes => 'tasks', run => \&task_stop, probe => \&task_stop_probe,
};
$VERB{'guest.rehome'} = {
    args => { %GUEST, to => [\&a_node, 1] },
    changes => 'vmid', run => \&guest_rehome, probe => \&guest_return_probe,
};

1;
