package Bascule::Guests::Free;

# guest.free: delete an old disk that only a kept config of this node still names. A token can do that only with
# Datastore.Allocate, which would let it delete every volume and backup of the storage.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN command failure_reason ok record_dry_run);
use Bascule::Fields qw(a_text);
use Bascule::Guests::Aside qw(a_digest kept_file);
use Bascule::Guests::Recover qw(%GUEST config_of membership must_be_quorate must_be_stopped settings_in);
use Bascule::Guests::Unlock qw(read_pve_file);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($NODE $NODES);
use Bascule::Storage::Config qw(is_shared known_storages);
use Bascule::Storage::Content qw(storage_content);
use Bascule::Storage::Volumes qw(require_storage);

# A linked clone has its base before its name, and a file the folder of its guest.
my $VOLID_PARTS = qr{([A-Za-z][A-Za-z0-9_.-]{0,99}):(?:[A-Za-z0-9][A-Za-z0-9_.-]{0,199}/){0,3}([A-Za-z][A-Za-z0-9_.-]{0,199})}x;

sub a_volid {
    my ($name, $value) = @_;
    return a_text($name, $value, qr/\A($VOLID_PARTS)\z/x, 'the id of a volume');
}

# Proxmox writes a linked clone with or without its base, so a volume is known by its storage and its last name.
sub pattern_of {
    my ($volid) = @_;
    my ($storage, $name) = $volid =~ /\A$VOLID_PARTS\z/x;
    return qr{\Q$storage\E:(?:[^\s,]*/)?\Q$name\E}x;
}

# Snapshots, pending changes and unused disks count. The notes do not: the bot can write those.
sub names_volume {
    my ($path, $volid) = @_;
    my $volume = pattern_of($volid);
    my $key = qr/rootfs|vmstate|(?:mp|scsi|virtio|sata|ide|efidisk|tpmstate|unused)[0-9]+/x;
    return scalar(read_pve_file($path) =~ /^(?:$key)\s*:\s*(?:[^\n]*,)?(?:volume=|file=)?$volume(?:,|\s*$)/mx);
}

# Returns the volume as its storage lists it. A storage that cannot be listed ends the call.
sub listed_volume {
    my ($args) = @_;
    my $volume = pattern_of($args->{volume});
    my ($listed) = map { ($_->{volid} // '') =~ /\A($volume)\z/x } storage_content($args->{volume} =~ s/:.*//srx, '--vmid', $args->{vmid});
    return $listed;
}

# A template's base and an ISO image serve other guests too, as may a disk with another number.
sub must_be_own_disk {
    my ($what, $args, $next) = @_;
    return if $args->{volume} =~ m{[:/](?:vm|subvol)-$args->{vmid}-[^/]+\z}x;
    return fault('forbidden', $what, "it is no disk of guest $args->{vmid}", $next);
}

sub must_be_kept {
    my ($what, $args, $next) = @_;
    my $kept = kept_file(config_of($NODE, $args->{type}, $args->{vmid}), $args->{aside});
    fault('not-found', $what, "$NODE keeps no such config", $next) if !defined $kept;
    fault('forbidden', $what, 'the kept config does not name it', $next) if !names_volume($kept, $args->{volume});
    return;
}

# On a local storage, the same name in another node's config means that node's own disk.
sub must_be_in_no_live_config {
    my ($what, $args, $next) = @_;
    my $is_shared = is_shared(require_storage($what, known_storages(), $args->{volume} =~ s/:.*//srx));
    for my $path (glob "$NODES/*/lxc/*.conf $NODES/*/qemu-server/*.conf") {
        my ($node, $vmid) = $path =~ m{/([^/]+)/[^/]+/([0-9]+)[.]conf\z}x or next;
        next if !names_volume($path, $args->{volume});
        fault('forbidden', $what, "the config of guest $vmid on " . one_line($node) . ' names it', $next) if $is_shared || $node eq $NODE;
        # A migration copies the disks here before the config follows.
        my $lock = settings_in($path, $vmid)->{lock} // '';
        fault('conflict', $what, "guest $vmid is being migrated", 'wait until that has ended') if $lock eq 'migrate';
    }
    return;
}

sub guest_free {
    my ($args) = @_;
    my ($vmid, $type) = @{$args}{qw(vmid type)};
    my $what = "$args->{volume} was not deleted";
    my $next = 'check it on the node: pvesm list ' . ($args->{volume} =~ s/:.*//srx) . " --vmid $vmid";
    # Without quorum, the configs may be outdated.
    must_be_quorate($what, membership());
    must_be_own_disk($what, $args, $next);
    must_be_kept($what, $args, $next);
    my $volid = listed_volume($args) // return { changed => false(), evidence => 'it is not on this node' };
    must_be_in_no_live_config($what, $args, $next);
    # On a node that was cut off, a guest goes on running after its config has left.
    must_be_stopped($what, $vmid, $type, $next) if !-f config_of($NODE, $type, $vmid);

    my @removal = ('delete', "/nodes/$NODE/storage/" . ($volid =~ s/:.*//srx) . "/content/$volid");
    return record_dry_run('pvesh', \@removal) if $DRY_RUN;
    my $result = command('pvesh', \@removal, { wait => 240 });
    fault('in-doubt', $what, 'pvesh said: ' . failure_reason($result), $next) if $result->{late};
    # pvesh can end well although the task that it has started has failed.
    fault('refused', $what, 'pvesh said: ' . failure_reason($result), $next) if !ok($result) || defined listed_volume($args);
    return { changed => true(), evidence => 'it was deleted' };
}

sub guest_free_probe {
    my ($args) = @_;
    return { state => 'absent', evidence => 'it is still there' } if defined listed_volume($args);
    return { state => 'already', evidence => 'it is not on this node' };
}

$VERB{'guest.free'} = {
    args => { %GUEST, aside => [\&a_digest, 1], volume => [\&a_volid, 1] },
    changes => 'vmid', run => \&guest_free, probe => \&guest_free_probe,
};

1;
