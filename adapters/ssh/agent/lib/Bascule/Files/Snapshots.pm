package Bascule::Files::Snapshots;

# Snapshots on LVM-thin, Ceph RBD and btrfs.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_NOFOLLOW O_RDONLY);
use IO::Select ();
use JSON::PP ();
use Socket ();
use Time::HiRes ();

use Bascule::Answers qw(encode false fault);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(bytes_of);
use Bascule::Files::Disks qw(disk_path mount_image trusted_value);
use Bascule::Files::Keepers qw(start_keeper);
use Bascule::Files::Mounts qw(new_mount open_folder);
use Bascule::Files::Paths qw(is_dump snapshot_name);
use Bascule::Guests::Config qw(guest_config);
use Bascule::Locks qw(is_busy with_lock);
use Bascule::Log qw($LOG);
use Bascule::Node::Files qw(file_text folder_names only_if_missing replace_file trusted_text);
use Bascule::Settings qw($COMMAND_WAIT $LOCKS %PROGRAM $ROOT);
use Bascule::Storage::Config qw(disk_settings);
use Bascule::Storage::Snapshots qw(snapshot_class snapshots_of);
use Bascule::Storage::Volumes qw(bytes_number);

our @EXPORT_OK = qw(
    must_still_have_snapshot open_disk_snapshot rbd_devices rbd_image reads_disk_snapshot release_forgotten_snapshots
    release_snapshots snapshot_watch snapshots_at
);

$PROGRAM{lvchange} = '/sbin/lvchange';
$PROGRAM{rbd}      = '/usr/bin/rbd';

# A copy that outlives its killed call keeps the device busy, so the release is tried for this many seconds.
my $RELEASE_WAIT = 3600;

# Lists the snapshots of a place, oldest first. Other storages than ZFS are not asked: the config names them. A running
# backup must be able to delete its own snapshot, so that one is left alone.
sub snapshots_at {
    my ($place) = @_;
    my $disk = $place->{disk} or return snapshots_of($place->{config}, $place->{dataset});
    return if $disk->{storage}{type} !~ /\A(?:lvmthin|rbd|btrfs)\z/x;
    my $sections = $place->{config}{sections};
    my @found;
    for my $name (grep { /\A[A-Za-z][\w-]*\z/xa && $_ ne 'vzdump' } keys %{$sections}) {
        my $then = $sections->{$name};
        my @volumes = map { disk_settings($then->{$_})->{volume} } grep { /\A(?:rootfs|mp[0-9]+)\z/x } keys %{$then};
        next if $then->{snapstate} || !grep { $_ eq $disk->{volid} } @volumes;
        my $time = bytes_number($then->{snaptime}) // 0;
        push @found, { name => $name, class => snapshot_class($name), hidden => false(), taken => 0 + $time, guid => "$time" };
    }
    my @sorted = sort { $a->{taken} <=> $b->{taken} || $a->{name} cmp $b->{name} } @found;
    return @sorted;
}

# Ends the call if the snapshot was deleted since the call began, or Proxmox is deleting it.
sub must_still_have_snapshot {
    my ($place, $name, $what) = @_;
    my $disk = $place->{disk};
    my $is_there = grep { $_->{name} eq $name } snapshots_at({ %{$place}, config => guest_config($place->{vmid}) });
    if ($is_there && $disk->{storage}{type} eq 'rbd') {
        my $said = command('rbd', ['info', rbd_options($disk->{storage}), "$disk->{name}\@$name"], {});
        $is_there = ok($said);
        fault('unavailable', $what, 'rbd said: ' . failure_reason($said), 'check pvesm status and ceph status')
          if !$is_there && ($said->{code} // 0) != Errno::ENOENT();
    }
    return if $is_there;
    return fault('changed', $what, "the snapshot $name was deleted meanwhile", 'choose another version; nothing was changed');
}

sub reads_disk_snapshot {
    my ($access) = @_;
    return $access->{disk} && $access->{from} ne 'live' && !is_dump($access->{from});
}

# Ceph and btrfs can delete a snapshot that is open, and reading on need not fail. So moves.sh asks when the copy is
# made, and puts it in place only if the snapshot is still there. Otherwise restore_failed tells the cause.
sub snapshot_watch {
    my ($access) = @_;
    return if !reads_disk_snapshot($access);
    my ($is_asked, $has_answered);
    my $answer = sub {
        if (!$is_asked) { Time::HiRes::sleep(0.02); return '' }
        return if $has_answered++;
        return eval { must_still_have_snapshot($access, snapshot_name($access->{from}), 'nothing was done'); "sound\n" };
    };
    return { take => sub { $is_asked = 1 }, more => $answer };
}

# As for a backup, the file system is mounted read-only and without replaying its journal. Proxmox makes only ext4.
sub open_disk_snapshot {
    my ($place, $name) = @_;
    my $disk = $place->{disk};
    my ($mount, $why);
    if ($disk->{is_folder}) {
        $mount = open_folder(disk_path($disk, $name));
    }
    elsif ($disk->{storage}{type} ne 'btrfs') {
        (my $device, $why) = @{ held_snapshot($disk, $name) }{qw(device why)};
        $mount = new_mount('ext4', trusted_value($device), qw(ro noload)) if defined $device;
    }
    elsif (sysopen my $image, disk_path($disk, $name), O_RDONLY | O_NOFOLLOW) {
        $mount = mount_image($image, qw(ro noload));
    }
    return $mount if $mount;
    $why //= $!{EINVAL} || $!{EUCLEAN} || $!{EBADMSG} ? 'its file system is damaged, or is not ext4' : "$!";
    must_still_have_snapshot($place, $name, 'nothing was done');
    # Subvolumes are all opened for one list, which names those that fail.
    return open_folder(disk_path($disk, $name)) if $disk->{is_folder};
    return fault('unavailable', 'nothing was done', "the snapshot $name of $disk->{volid} cannot be opened: $why",
        'choose another version, or check pvesm status and dmesg on the node');
}

# ---- the device of a snapshot -------------------------------------------------------------------------------------

# Names an image as the kernel lists it. The image itself has the snapshot `-`.
sub rbd_image {
    my ($disk, $snapshot) = @_;
    return join q{/}, $disk->{storage}{pool} // 'rbd', $disk->{storage}{namespace} // '', $disk->{name}, $snapshot;
}

sub rbd_devices {
    my ($image) = @_;
    my @devices;
    for my $id (map { /\A([0-9]+)\z/x } folder_names('/sys/bus/rbd/devices')) {
        my $its = join q{/}, map { file_text("/sys/bus/rbd/devices/$id/$_") // '' } qw(pool pool_ns name current_snap);
        push @devices, "/dev/rbd$id" if $its =~ tr/\n//dr eq $image;
    }
    return @devices;
}

# Only the storage of an external cluster names its monitors, and may have a config of its own.
sub rbd_options {
    my ($storage) = @_;
    my $private = "/etc/pve/priv/ceph/$storage->{id}";
    my $config  = defined $storage->{monhost} ? "$private.conf" : '/etc/pve/ceph.conf';
    my $has_key = -e "$ROOT$private.keyring";
    return (
        '--pool', $storage->{pool} // 'rbd', '--id', $storage->{username} // 'admin',
        '--conf', -e "$ROOT$config" ? $config : '/dev/null', '--auth_client_required', $has_key ? 'cephx' : 'none',
        $has_key                      ? ('--keyring', "$private.keyring")                       : (),
        defined $storage->{namespace} ? ('--namespace', $storage->{namespace})                  : (),
        defined $storage->{monhost}   ? ('-m', join q{,}, $storage->{monhost} =~ /([^,;\s]+)/gx) : (),
    );
}

# A hold is {lv (its path) or image, before}. The devices in `before` were there already, and are somebody else's.
sub devices_of_hold {
    my ($hold) = @_;
    my %before = map { $_ => 1 } @{ $hold->{before} // [] };
    return grep { !$before{$_} } $hold->{image} ? rbd_devices($hold->{image}) : grep { -b } $hold->{lv};
}

# Returns {device} or {why}. A mapping that is there already is not used, since it may be of another cluster.
sub attach_snapshot {
    my ($disk, $name, $hold) = @_;
    my $said = $hold->{lv}
      ? command('lvchange', ['-ay', '-K', $hold->{lv}], { wait => 60 })
      : command('rbd', ['map', '--read-only', rbd_options($disk->{storage}), "$disk->{name}\@$name"], { wait => 60 });
    my ($device) = $hold->{lv} // $said->{out} =~ m{^(/dev/rbd[0-9]+)$}mx;
    return ok($said) && $device ? { device => $device } : { why => failure_reason($said) };
}

# Releases what a note names, and never by force. Returns whether nothing is left of it.
sub release_noted {
    my ($note) = @_;
    my $text = trusted_text($note, 65_536) // return 1;
    my $hold = JSON::PP->new->decode($text);
    for my $device (map { trusted_value($_) } devices_of_hold($hold)) {
        my $said = $hold->{lv}
          ? command('lvchange', ['-an', $device], {})
          : command('rbd', [qw(unmap --conf /dev/null), $device], {});
        next if ok($said);
        $LOG->("$device is not released yet: " . bytes_of(failure_reason($said)));
        return 0;
    }
    return unlink $note;
}

# The mount ends with this process, but a device would stay. So a keeper makes the device, and releases it when its line
# to this process closes, as it also does after a kill. Should the keeper be killed too, the next call finds its note.
sub keep_snapshot {
    my ($disk, $name, $lock, $line) = @_;
    my $note = "$LOCKS/$lock.held";
    fault('conflict', 'nothing was done', "an earlier call still has the snapshot $name open", 'try again later')
      if !release_noted($note);
    my %hold = $disk->{storage}{type} eq 'rbd' ? (image => rbd_image($disk, $name)) : (lv => disk_path($disk, $name));
    $hold{before} = [devices_of_hold(\%hold)];
    replace_file($note, encode(\%hold), oct 600);
    syswrite $line, encode(attach_snapshot($disk, $name, \%hold));
    sysread $line, my $nothing, 1;
    my ($end, $pause) = (time + $RELEASE_WAIT, 0);
    sleep ++$pause while !release_noted($note) && time < $end;
    return;
}

my %KEEPERS;

sub held_snapshot {
    my ($disk, $name) = @_;
    my $lock = "$disk->{storage}{id}:$disk->{name}\@$name";
    my $keeper = $KEEPERS{$lock} // start_keeper(sub {
        my ($line) = @_;
        with_lock($lock, sub { keep_snapshot($disk, $name, $lock, $line) });
    });
    return $KEEPERS{$lock} = $keeper;
}

# Each call ends with this, so that its snapshot can be deleted as soon as the answer is there.
sub release_snapshots {
    for my $keeper (delete @KEEPERS{ keys %KEEPERS }) {
        shutdown $keeper->{line}, Socket::SHUT_WR();
        IO::Select->new($keeper->{line})->can_read($COMMAND_WAIT);
    }
    return;
}

sub release_forgotten_snapshots {
    opendir my $folder, $LOCKS or return only_if_missing($LOCKS);
    for my $lock (grep { !is_busy($_) } map { /\A(.+)[.]held\z/x } readdir $folder) {
        with_lock($lock, sub { release_noted("$LOCKS/$lock.held") });
    }
    return;
}

1;
