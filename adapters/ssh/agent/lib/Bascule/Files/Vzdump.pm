package Bascule::Files::Vzdump;

# A vzdump file as a version.
# A tar can only be read from its start. So a keeper takes the path out of it once, into a file system of its own, and
# later calls open that extract like a snapshot. Its image has no name on the node, and ends with the keeper.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Errno ();
use Fcntl qw(O_CREAT O_NOFOLLOW O_NONBLOCK O_RDONLY O_RDWR O_WRONLY S_ISREG);
use JSON::PP ();
use POSIX ();
use Time::HiRes ();

use Bascule::Answers qw(bad_input encode false fault unreadable visible);
use Bascule::Commands qw(command failure_reason ok spawn);
use Bascule::Exporter qw(import);
use Bascule::Files::Disks qw(bytes_free_at content_folder is_full mount_image trusted_value with_local_storage);
use Bascule::Files::Keepers qw(as_fault start_keeper);
use Bascule::Files::Mounts qw($AT_EMPTY_PATH %MOUNT_ATTR $O_PATH new_mount open_beneath system_call);
use Bascule::Files::Owners qw(has_node_root id_map);
use Bascule::Files::Paths qw($DUMP_ID is_within must_be_volume);
use Bascule::Files::Sandbox qw($COPY_WAIT run_between);
use Bascule::Locks qw(with_lock);
use Bascule::Node::Files qw(file_text own_folder replace_file trusted_text);
use Bascule::Settings qw($LOCKS $NODE %PROGRAM $STATE);
use Bascule::Storage::Config qw(known_storages);
use Bascule::Storage::Volumes qw(require_storage);

our @EXPORT_OK = qw(await_extract open_dump require_dump);

our $EXTRACT_BYTES = 4_294_967_296;
our $EXTRACTS      = 4;
# An extract is kept for this many seconds after its last use.
our $EXTRACT_KEPT = 900;

$PROGRAM{'mkfs.ext4'} = '/sbin/mkfs.ext4';

# Returns a row as for a snapshot, plus the archive's `file` and `bytes`.
sub require_dump {
    my ($place, $volid) = @_;
    my $what = 'nothing was done';
    my ($id, $name, $owner, $year, $month, @rest) = $volid =~ $DUMP_ID;
    fault('forbidden', $what, "$volid is not a backup of CT $place->{vmid}", 'choose one of its own backups')
      if $owner != $place->{vmid};
    bad_input('a backup is not read by volume') if !$place->{settings};
    must_be_volume($place, $what);
    fault('refused', $what, 'a whole backup is not read by its files', 'name a file or a folder') if $place->{path} eq q{/};
    my $storage = require_storage($what, with_local_storage(known_storages()), $id);
    my $folder = $storage->{here} && ($storage->{disable} // '0') eq '0' && content_folder($storage, 'backup');
    fault('unavailable', $what, "$NODE has no backup files on the storage $id", 'check pvesm status') if !$folder;
    my @stat = lstat "$folder/$name";
    fault($!{ENOENT} ? 'not-found' : 'unavailable', $what, "$volid cannot be read on $NODE: $!", "check pvesm list $id") if !@stat;
    fault('refused', $what, "$volid is not a plain file", 'choose another backup') if !S_ISREG($stat[2]);
    return {
        name => $volid, class => 'backup', hidden => false(), file => "$folder/$name", bytes => $stat[7],
        taken => 0 + POSIX::mktime(reverse(@rest), $month - 1, $year - 1900),
        guid => sprintf('%u', unpack 'Q', Digest::SHA::sha256("@stat[7, 9]")),
    };
}

# Opens the extract of a place, as open_version does.
sub open_dump {
    my ($place, $volid) = @_;
    fault('unavailable', 'nothing was done', "$volid is still being read", 'try again later')
      if !$place->{extract} && await_extract($place, $volid, $COPY_WAIT);
    my $mount = mount_image($place->{extract}, 'ro');
    $mount = with_owners_of($place->{config}, $mount) if $mount && has_node_root($place->{config});
    return $mount // unreadable("what was taken out of $volid cannot be mounted: $!");
}

# Sets `extract` of the place to the open image. If that takes longer than $seconds, it returns {read, total} instead.
sub await_extract {
    my ($place, $volid, $seconds) = @_;
    my $dump = require_dump($place, $volid);
    my @owners = map { @{$_} } map { id_map($place->{config}, $_) } qw(u g);
    my $name = 'extract-' . trusted_value(Digest::SHA::sha256_hex("$volid $dump->{guid} @owners $place->{path}"));
    with_lock('extracts', sub { extract_state($name) or start_extract($place, $dump, $name); utime undef, undef, "$LOCKS/$name" });
    my $end = Time::HiRes::time() + $seconds;
    while (my $state = extract_state($name)) {
        if ($state->{error}) {
            # The cause may be mended, so the next call reads the archive again.
            unlink "$LOCKS/$name";
            die $state->{error};
        }
        if ($state->{done}) { $place->{extract} = $state->{handle}; return }
        return { read => 0 + $state->{read}, total => 0 + $state->{total} } if Time::HiRes::time() >= $end;
        Time::HiRes::sleep(0.1);
    }
    return unreadable("the reading of $volid was broken off");
}

# Returns what the keeper of an extract has noted, with a `handle` of its image. Returns nothing if the keeper is gone.
sub extract_state {
    my ($name) = @_;
    my $state = JSON::PP->new->decode(trusted_text("$LOCKS/$name", 65_536) // return);
    # Another process may have the keeper's number by now.
    return if (readlink($state->{image}) // '') !~ m{/\Q$name\E[ ][(]deleted[)]\z}x;
    sysopen $state->{handle}, $state->{image}, O_RDONLY or return;
    return $state;
}

# A keeper ends when its note is gone. That makes room: the finished extract that was used longest ago gives way.
sub start_extract {
    my ($place, $dump, $name) = @_;
    opendir my $folder, $LOCKS or unreadable("$LOCKS: $!");
    my ($count, %idle) = (0);
    for my $other (map { /\A(extract-[0-9a-f]+)\z/x } readdir $folder) {
        my $state = extract_state($other);
        if (!$state) { unlink "$LOCKS/$other"; next }
        $count++;
        $idle{$other} = -M "$LOCKS/$other" if $state->{done} || $state->{error};
    }
    if ($count >= $EXTRACTS) {
        my ($oldest) = sort { $idle{$b} <=> $idle{$a} } keys %idle;
        fault('conflict', 'nothing was read', "$NODE is reading $count backups already", 'try again later') if !$oldest;
        unlink "$LOCKS/$oldest";
    }
    return start_keeper(sub { keep_extract($place, $dump, $name, @_) });
}

sub keep_extract {
    my ($place, $dump, $name, $line) = @_;
    own_folder($STATE);
    sysopen my $image, "$STATE/$name", O_RDWR | O_CREAT | O_NOFOLLOW, oct 600 or no_room_on_node("$!");
    unlink "$STATE/$name" or no_room_on_node("$!");
    my $path = "/proc/$$/fd/" . fileno $image;
    my $note = sub { replace_file("$LOCKS/$name", encode({ image => $path, @_ }), oct 600) };
    $note->(read => 0, total => $dump->{bytes});
    syswrite $line, encode({});
    my $is_done = eval { extract_path({ place => $place, dump => $dump, image => $image, note => $note }); 1 };
    $note->($is_done ? (done => 1) : (error => as_fault($@)));
    truncate $image, 0 if !$is_done;
    my $is_wanted = sub {
        return 0 if (extract_state($name) // { image => '' })->{image} ne $path;
        return time - (stat "$LOCKS/$name")[9] < $EXTRACT_KEPT;
    };
    sleep 1 while $is_wanted->();
    return;
}

sub no_room_on_node {
    my ($why) = @_;
    return fault('conflict', 'nothing was read', "$NODE has no room in $STATE to unpack a backup: $why", 'free some space on the node');
}

# ---- taking a path out of the archive -----------------------------------------------------------------------------

my %UNPACKER = (gz => 'gzip', tgz => 'gzip', lzo => 'lzop', zst => 'zstd', bz2 => 'bzip2');
my %ESCAPED  = (a => "\a", b => "\b", f => "\f", n => "\n", r => "\r", t => "\t", v => "\x0b");

# tar compares each member with each name that it is to take.
my $OUTSIDE_LINKS = 5000;

# A file with several names is stored under the first. If that lies outside the path, a second pass takes it too.
sub extract_path {
    my ($job) = @_;
    my ($volid, $shown, $what) = ($job->{dump}{name}, visible($job->{place}{path}, 300), 'nothing was read');
    # All extracts together leave half of the node's free space alone.
    my $share = int(bytes_free_at($STATE) / $EXTRACTS / 2);
    no_room_on_node('its disk is full') if $share < 8_388_608;
    $job->{room} = $share < $EXTRACT_BYTES ? $share : $EXTRACT_BYTES;
    my ($result, @outside) = run_tar($job);
    fault('refused', $what, "$shown has more than $OUTSIDE_LINKS hard links to files outside of it", 'name parts of it one by one')
      if @outside > $OUTSIDE_LINKS;
    ($result) = run_tar($job, @outside) if @outside && defined $result->{code} && !is_full($result);
    # A path that the archive does not hold is simply missing from the extract.
    my $is_missing = $result->{err} =~ s/^tar:[ ].*:[ ]Not[ ]found[ ]in[ ]archive\n//gmx;
    $result->{err} =~ s/^tar:[ ]Exiting[ ]with[ ]failure[ ]status.*\n//mx;
    return if $result->{err} eq '' && (ok($result) || $is_missing && ($result->{code} // 0) == 2);
    my $next = 'name parts of it one by one, or restore the whole backup as a copy';
    fault('refused', $what, "$shown in $volid is too large: $NODE unpacks at most $job->{room} bytes", $next) if is_full($result);
    damaged_dump($volid, failure_reason($result))
      if $result->{err} =~ /^tar:[ ](?:Unexpected[ ]EOF|Child[ ]returned[ ]status[ ]1$|Skipping[ ]to|This[ ]does[ ]not)/mx;
    return fault('refused', $what, "$shown could not be taken out of $volid: " . failure_reason($result), $next);
}

sub damaged_dump {
    my ($volid, $why) = @_;
    return fault('unavailable', 'nothing was read', "$volid is damaged or cut short: $why", 'choose another backup');
}

# Reads the whole archive once, in the sandbox, where only the image is mounted. Returns the result of the command, and
# the members outside the path that hard links lead to.
sub run_tar {
    my ($job, @more) = @_;
    my $config = has_node_root($job->{place}{config}) ? undef : $job->{place}{config};
    my $member = ".$job->{place}{path}";
    # The folders above come without their content, so that a link among them is seen.
    my @parts = split m{/}x, $member;
    empty_extract($job, $config);
    my $mount = mount_image($job->{image}, 'noinit_itable') or unreadable("no image can be mounted: $!");
    furnish_extract($mount, $member, @more, map { join q{/}, @parts[0 .. $_] } 1 .. $#parts - 1);
    my $nothing = new_mount('tmpfs', 'nothing') or unreadable("no tmpfs can be mounted: $!");
    my @sides = map { +{ mount => $_, folder => scalar open_beneath($_, '', $O_PATH) } } $nothing, $mount;
    my $unpacker = $UNPACKER{ $job->{dump}{file} =~ s/.*[.]//rsx };
    my %outside;
    my $result = run_between($config, \@sides, [
        'sh', '-c', 'ln -s dst /etc && cd /dst && mkdir files || exit 1; tar "$@"; code=$?; sync -f . && exit $code', 'sh',
        qw(--extract --file=- -vv --quoting-style=c --same-permissions --same-owner --numeric-owner --acls --xattrs),
        qw(--xattrs-include=* --delay-directory-restore --warning=no-timestamp --warning=no-unknown-keyword),
        $unpacker ? "--use-compress-program=$unpacker" : (),
        # vzdump adds the guest's config, which was never a file of the container.
        qw(--directory=files --anchored --no-wildcards --exclude=./etc/vzdump),
        qw(--null --files-from=/dst/wanted --no-recursion --files-from=/dst/needed),
    ], { wait => $COPY_WAIT, more => dump_reader($job, $unpacker), take => link_collector($member, \%outside) });
    fault('unavailable', 'nothing was read', "$job->{dump}{name} cannot be read: $job->{error}", 'check pvesm status') if $job->{error};
    return ($result, keys %outside);
}

sub empty_extract {
    my ($job, $config) = @_;
    truncate $job->{image}, $_ or no_room_on_node("$!") for 0, $job->{room};
    my $owner = join q{:}, map { $_->[1] } grep { $_->[0] == 0 } map { id_map($config, $_) } qw(u g);
    my $made = command('mkfs.ext4', [
        qw(-q -F -m 0 -b 4096 -I 256 -i 8192 -O), '^has_journal,^resize_inode,ea_inode',
        '-E', "root_owner=$owner,lazy_itable_init=1", "/proc/$$/fd/" . fileno $job->{image},
    ], {});
    return ok($made) || no_room_on_node(failure_reason($made));
}

# Writes the lists of members. vzdump stores an id in an ACL by the name that the node has for it, so tar gets those too.
sub furnish_extract {
    my ($mount, $wanted, @needed) = @_;
    my %files = (wanted => "$wanted\0", needed => join '', map { "$_\0" } @needed);
    for my $name (qw(passwd group)) {
        my $rest = $name eq 'passwd' ? '0:::' : '';
        $files{$name} = (file_text("/etc/$name") // '') =~ s/^([^:\n]*):[^:\n]*:([0-9]+):.*/$1:x:$2:$rest/gmrx;
    }
    replace_file('/proc/self/fd/' . fileno($mount) . "/$_", $files{$_}, oct 644) for sort keys %files;
    return;
}

# Returns a callback that passes the archive on, and notes the progress once a second.
sub dump_reader {
    my ($job, $is_compressed) = @_;
    my $dump = $job->{dump};
    sysopen my $file, $dump->{file}, O_RDONLY | O_NOFOLLOW | O_NONBLOCK or unreadable("$dump->{name} cannot be read: $!");
    if (!$is_compressed) {
        # tar says nothing if an archive stops between two members. A whole one ends with two empty blocks.
        my $end = '';
        sysread $file, $end, 1024 if sysseek $file, -1024, Fcntl::SEEK_END();
        damaged_dump($dump->{name}, 'its end is missing') if $end ne "\0" x 1024 || !sysseek $file, 0, 0;
    }
    my ($total, $noted) = (($job->{read} // 0) + $dump->{bytes}, time);
    return sub {
        my $got = sysread $file, my $bytes, 65_536;
        $job->{error} = "$!" if !defined $got;
        return if !$got;
        $job->{read} += $got;
        if (time != $noted) { $noted = time; $job->{note}->(read => $job->{read}, total => $total) }
        return $bytes;
    };
}

# Returns a callback that reads tar's list of what it takes, where a hard link is `h… "NAME" link to "TARGET"`.
sub link_collector {
    my ($member, $outside) = @_;
    my $unread = '';
    return sub {
        my @lines = split /\n/x, $unread . $_[0], -1;
        $unread = pop @lines;
        for my $target (map { /\Ah[^"]*"(?:[^"\\]++|\\.)*+"[ ]link[ ]to[ ]"(.*)"\z/x } @lines) {
            $target =~ s{\\(?:([0-7]{3})|(.))}{defined $1 ? chr oct $1 : $ESCAPED{$2} // $2}gex;
            $outside->{$target} = 1 if !is_within($target, $member);
        }
        return length $unread < 65_536 && keys %{$outside} <= $OUTSIDE_LINKS;
    };
}

# Makes a mount show those ids as the container has them. The kernel takes the map from a user namespace.
sub with_owners_of {
    my ($config, $mount) = @_;
    my ($child, $in, $out) = spawn($PROGRAM{unshare}, '--user', '/bin/sh', '-c', 'echo; read -r end');
    sysread $out, my $ready, 1 or unreadable('no user namespace can be made');
    for my $which (qw(u g)) {
        my ($usual) = id_map(undef, $which);
        my $map = join '', map { ($usual->[1] + $_->[0]) . " $_->[1] $_->[2]\n" } id_map($config, $which);
        sysopen my $file, "/proc/$child/${which}id_map", O_WRONLY or return;
        syswrite $file, $map or return;
    }
    sysopen my $namespace, "/proc/$child/ns/user", O_RDONLY or return;
    close $in or return;
    waitpid $child, 0;
    my $change = pack 'QQQQ', $MOUNT_ATTR{IDMAP}, 0, 0, fileno $namespace;
    return if system_call('mount_setattr', fileno $mount, '', $AT_EMPTY_PATH, $change, length $change) < 0;
    return $mount;
}

1;
