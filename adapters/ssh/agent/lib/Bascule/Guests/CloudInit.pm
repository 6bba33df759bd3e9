package Bascule::Guests::CloudInit;

# vm.cloudinit.remove: delete the cloud-init drive that a VM has left on this node. It blocks the move back, and a restore.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_storage_id a_vmid);
use Bascule::Guests::Aside qw(kept_files);
use Bascule::Guests::Discard qw(must_be_unused);
use Bascule::Guests::Recover qw(config_of membership must_be_quorate must_be_stopped settings_in);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($NODE);
use Bascule::Storage::Config qw(disk_settings is_shared known_storages);
use Bascule::Storage::Content qw(storage_content);
use Bascule::Storage::Volumes qw(bytes_number is_zfs_here must_be_listed zfs_datasets);

# Proxmox makes every cloud-init drive with this size.
my $CLOUD_INIT_BYTES = 4 * 1024 * 1024;

# Tools such as sanoid make snapshots of this drive too. ZFS still refuses one that is open, held or cloned.
sub drive_on_zfs {
    my ($what, $vmid, $storage) = @_;
    my @listed = zfs_datasets($what);
    must_be_listed($what, $storage->{pool}, \@listed);
    my ($dataset) = grep { $_ eq "$storage->{pool}/vm-$vmid-cloudinit" } map { $_->{dataset} } @listed or return;
    my $read_size = sub {
        my $size = command('zfs', ['get', '-Hp', '-o', 'value', 'volsize', $dataset], { wait => 30 });
        fault('unavailable', $what, 'zfs said: ' . failure_reason($size), 'check zpool status') if !ok($size);
        return bytes_number($size->{out} =~ s/\s+\z//rx);
    };
    return { volid => "$storage->{id}:vm-$vmid-cloudinit", read_size => $read_size, removal => ['zfs', 'destroy', '-r', $dataset] };
}

sub drive_on_other_storage {
    my ($vmid, $id) = @_;
    my $path = "/nodes/$NODE/storage/$id/content";
    for my $row (storage_content($id, '--vmid', $vmid, qw(--content images))) {
        my ($volid) = ($row->{volid} // '') =~ m{\A(\Q$id\E:(?:$vmid/)?vm-$vmid-cloudinit(?:[.][a-z0-9]+)?)\z}x or next;
        return { volid => $volid, read_size => sub { bytes_number($row->{size}) }, removal => ['pvesh', 'delete', "$path/$volid"] };
    }
    return;
}

# The caller names no volume: only the name that Proxmox keeps for this drive can be deleted. On a shared storage, that
# would be the drive which the VM uses.
sub old_drive {
    my ($what, $args) = @_;
    my ($vmid, $id) = @{$args}{qw(vmid storage)};
    my $storage = known_storages()->{$id};
    return scalar drive_on_zfs($what, $vmid, { %{$storage}, id => $id }) if is_zfs_here($storage);
    my $is_local = $storage && $storage->{here} && !is_shared($storage) && $storage->{type} =~ /\A(?:lvmthin|lvm|dir|btrfs)\z/x;
    fault('forbidden', $what, "$id is no local storage of this node", 'delete it with pvesm free') if !$is_local;
    return scalar drive_on_other_storage($vmid, $id);
}

sub has_drive {
    my ($now, $volid) = @_;
    my @drives = grep { $_->{volume} eq $volid } map { disk_settings($now->{$_}) } grep { /\A(?:ide|sata|scsi)[0-9]+\z/x } keys %{$now};
    return @drives == 1 && ($drives[0]{media} // '') eq 'cdrom';
}

# The VM has left the drive by a failover to another node, or when its config was set aside.
sub must_be_left_behind {
    my ($what, $vmid, $volid, $next) = @_;
    my $members = membership();
    must_be_quorate($what, $members);
    my $own = config_of($members->{here}, 'qemu', $vmid);
    my @live = grep { -f } map { config_of($_, 'qemu', $vmid) } sort keys %{ $members->{node} };
    my @configs = map { settings_in($_, $vmid) } @live, map { kept_files(config_of($_, 'qemu', $vmid)) } sort keys %{ $members->{node} };
    # A plan rehearses this before its first steps have stopped the VM and set its config aside.
    my $will_be_kept = $DRY_RUN && -f $own;
    fault('forbidden', $what, "no other node has VM $vmid", $next) if !@configs || (-f $own && !$will_be_kept);
    # A migration copies the drive here before the config follows.
    my $lock = @live ? $configs[0]{lock} : undef;
    fault('conflict', $what, 'the VM is locked (' . one_line($lock) . ')', 'wait until the lock is gone') if $lock;
    fault('forbidden', $what, "the VM does not have $volid as its cloud-init drive", $next) if !grep { has_drive($_, $volid) } @configs;
    must_be_stopped($what, $vmid, 'qemu', $next) if !$will_be_kept;
    must_be_unused($what, $vmid, $volid);
    return;
}

sub cloud_init_remove {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my ($what, $next) = ("$args->{storage}:vm-$vmid-cloudinit was not deleted", "check it on the node: pvesm list $args->{storage} --vmid $vmid");
    my $drive = old_drive($what, $args) // return { vmid => $vmid, changed => false(), evidence => 'it is not on this node' };
    fault('forbidden', $what, 'it does not have the size of a cloud-init drive', $next) if ($drive->{read_size}->() // 0) != $CLOUD_INIT_BYTES;
    must_be_left_behind($what, $vmid, $drive->{volid}, $next);
    my ($program, @arguments) = @{ $drive->{removal} };
    my $result = $DRY_RUN ? record_dry_run($program, \@arguments) : command($program, \@arguments, { wait => 45 });
    fault($result->{late} ? 'in-doubt' : 'refused', $what, "$program said: " . failure_reason($result), $next) if !ok($result);
    return { vmid => $vmid, changed => true(), evidence => 'it was deleted' };
}

sub cloud_init_remove_probe {
    my ($args) = @_;
    return { state => 'absent', evidence => 'it is still there' } if defined old_drive('nothing was read', $args);
    return { state => 'already', evidence => 'it is not on this node' };
}

$VERB{'vm.cloudinit.remove'} = {
    args => { vmid => [\&a_vmid, 1], storage => [\&a_storage_id, 1] },
    changes => 'vmid', run => \&cloud_init_remove, probe => \&cloud_init_remove_probe,
};

1;
