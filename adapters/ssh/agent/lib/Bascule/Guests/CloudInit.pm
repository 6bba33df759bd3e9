package Bascule::Guests::CloudInit;

# vm.cloudinit.remove: delete the cloud-init drive that a VM has left on this node in a failover. It blocks the move back.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_storage_id a_vmid);
use Bascule::Guests::Discard qw(must_be_unused);
use Bascule::Guests::Recover qw(config_of membership must_be_quorate must_be_stopped settings_in);
use Bascule::Registry qw(%VERB);
use Bascule::Storage::Config qw(disk_settings known_storages);
use Bascule::Storage::Volumes qw(bytes_number is_zfs_here must_be_listed zfs_datasets);

# Proxmox makes every cloud-init drive with this size.
my $CLOUD_INIT_BYTES = 4 * 1024 * 1024;

# The caller names no volume: only the name that Proxmox keeps for this drive can be deleted.
sub cloud_init_dataset {
    my ($what, $args) = @_;
    my $storage = known_storages()->{ $args->{storage} };
    fault('forbidden', $what, "$args->{storage} is no local ZFS storage of this node", 'delete it with pvesm free') if !is_zfs_here($storage);
    my @listed = zfs_datasets($what);
    must_be_listed($what, $storage->{pool}, \@listed);
    my ($found) = grep { $_ eq "$storage->{pool}/vm-$args->{vmid}-cloudinit" } map { $_->{dataset} } @listed;
    return $found;
}

sub must_be_left_behind {
    my ($what, $vmid, $volid, $next) = @_;
    my $members = membership();
    must_be_quorate($what, $members);
    my ($path) = grep { -f } map { config_of($_, 'qemu', $vmid) } grep { $_ ne $members->{here} } sort keys %{ $members->{node} };
    fault('forbidden', $what, "no other node has VM $vmid", $next) if !defined $path;
    my $now = settings_in($path, $vmid);
    # A migration copies the drive here before the config follows.
    fault('conflict', $what, 'the VM is locked (' . one_line($now->{lock}) . ')', 'wait until the lock is gone') if $now->{lock};
    my @drives = grep { $_->{volume} eq $volid } map { disk_settings($now->{$_}) } grep { /\A(?:ide|sata|scsi)[0-9]+\z/x } keys %{$now};
    fault('forbidden', $what, "the VM does not have $volid as its cloud-init drive", $next) if @drives != 1 || ($drives[0]{media} // '') ne 'cdrom';
    must_be_stopped($what, $vmid, 'qemu', $next);
    must_be_unused($what, $vmid, $volid);
    return;
}

sub cloud_init_remove {
    my ($args) = @_;
    my $vmid = $args->{vmid};
    my $volid = "$args->{storage}:vm-$vmid-cloudinit";
    my ($what, $next) = ("$volid was not deleted", "check it on the node: pvesm list $args->{storage} --vmid $vmid");
    my $dataset = cloud_init_dataset($what, $args) // return { vmid => $vmid, changed => false(), evidence => 'it is not on this node' };
    my $size = command('zfs', ['get', '-Hp', '-o', 'value', 'volsize', $dataset], { wait => 30 });
    fault('unavailable', $what, 'zfs said: ' . failure_reason($size), $next) if !ok($size);
    fault('forbidden', $what, 'it does not have the size of a cloud-init drive', $next) if (bytes_number($size->{out} =~ s/\s+\z//rx) // 0) != $CLOUD_INIT_BYTES;
    must_be_left_behind($what, $vmid, $volid, $next);
    # Tools such as sanoid make snapshots of this drive too. ZFS still refuses one that is open, held or cloned.
    my @destroy = ('destroy', '-r', $dataset);
    my $result = $DRY_RUN ? record_dry_run('zfs', \@destroy) : command('zfs', \@destroy, { wait => 45 });
    fault($result->{late} ? 'in-doubt' : 'refused', $what, 'zfs said: ' . failure_reason($result), $next) if !ok($result);
    return { vmid => $vmid, changed => true(), evidence => 'it was deleted' };
}

sub cloud_init_remove_probe {
    my ($args) = @_;
    return { state => 'absent', evidence => 'it is still there' } if defined cloud_init_dataset('nothing was read', $args);
    return { state => 'already', evidence => 'it is not on this node' };
}

$VERB{'vm.cloudinit.remove'} = {
    args => { vmid => [\&a_vmid, 1], storage => [\&a_storage_id, 1] },
    changes => 'vmid', run => \&cloud_init_remove, probe => \&cloud_init_remove_probe,
};

1;
