package Bascule::Files::Archive;

# file.pack, file.unpack: a file or folder that comes from elsewhere, as an archive (tar).

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Errno ();
use Fcntl qw(S_ISDIR);
use IO::Select ();
use MIME::Base64 ();
use Time::HiRes ();

use Bascule::Answers qw(bad_input fault one_line visible);
use Bascule::Commands qw($DRY_RUN failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_sha256 a_vmid an_id is_number);
use Bascule::Files::Entries qw(must_open_entry);
use Bascule::Files::Moves qw(
    $BESIDE current_entry exists_if_known must_hold_no_mount run_in_sandbox run_moves run_on_files with_access
);
use Bascule::Files::Paths qw(a_path a_path64 a_version a_volume must_be_volume shown_path);
use Bascule::Files::Places qw(place_of require_snapshot);
use Bascule::Files::Restore qw(
    a_guid a_stamp finish_restore must_have_room names_of parent_folder restore_answer restore_failed restore_state
    write_record
);
use Bascule::Files::Sandbox qw($COPY_WAIT);
use Bascule::Files::Sharers qw(must_be_writable);
use Bascule::Files::Trees qw(measure_tree);
use Bascule::Guests::Config qw(config_elsewhere);
use Bascule::Locks qw(is_busy);
use Bascule::Registry qw(%VERB);

our @EXPORT_OK = qw($FOLLOWS archive_reader write_stdout);

our $ARCHIVE_LIMIT = 1_073_741_824;
# After this many seconds without a byte, the sender counts as gone.
our $ARCHIVE_PAUSE = 120;

sub a_length {
    my ($name, $value) = @_;
    bad_input("$name is not a number") if !defined $value || ref $value || !is_number($value);
    my ($length) = $value =~ /\A([1-9][0-9]{0,15})\z/x or bad_input("$name is not a length");
    bad_input("$name is more than $ARCHIVE_LIMIT") if $length > $ARCHIVE_LIMIT;
    return $length + 0;
}

# The same files must always give the same bytes, so names are sorted and access times are left out. The process number is
# always 1 in the sandbox. Owners are as the container sees them. Returns the result of the tar command.
sub pack_archive {
    my ($place, $args, $take) = @_;
    my ($above, $name) = $place->{relative} =~ m{\A(?:(.*)/)?([^/]+)\z}xs;
    fault('refused', 'nothing was packed', 'a whole volume is not restored by its files', 'name a file or a folder') if !defined $name;
    return run_in_sandbox($place, $args->{from}, $args->{from}, [
        'tar', '--create', '--file=-', '--format=posix', '--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime', '--sort=name', '--numeric-owner',
        '--sparse', '--acls', '--xattrs', '--xattrs-include=*', '--one-file-system', '--directory', join(q{/}, '/src', $above // ()), "./$name",
    ], { wait => $COPY_WAIT, take => $take });
}

sub must_have_packed {
    my ($result) = @_;
    return if ok($result);
    return fault('refused', 'nothing was packed', $result->{err} ne '' || !$result->{cut} ? failure_reason($result) : "it is more than $ARCHIVE_LIMIT bytes", 'restore parts of it one by one');
}

# main calls this sub after the answer, to write the archive to standard output.
our $FOLLOWS;

# Without `bytes`, this answers the archive's length and SHA-256. With it, the archive follows the answer.
sub file_pack {
    my ($args) = @_;
    my $what = 'nothing was packed';
    my $place = place_of($args);
    must_be_volume($place, $what);
    # Only replication writes into a replica, and the receiver compares the archive with the SHA-256 that was reported
    # before.
    bad_input('from is live: it may change while it is read') if $args->{from} eq 'live' && $place->{config};
    # The guest's id map says who owns what in its replica.
    $place->{config} ||= config_elsewhere($args->{vmid});
    require_snapshot($place, $args->{from}, $args->{guid}) if $args->{from} ne 'live';
    my $seen = must_open_entry($place, $args->{from}, $place->{relative}, $what);
    my %facts = (vmid => $args->{vmid}, path => visible($place->{path}, 4000), from => $args->{from});
    if ($args->{bytes}) {
        $FOLLOWS = sub { return ok(pack_archive($place, $args, \&write_stdout)) };
        return { %facts, bytes => $args->{bytes} };
    }
    my $space = S_ISDIR($seen->{stat}[2]) ? measure_tree($seen->{handle})->{space} : $seen->{stat}[12] * 512;
    fault('refused', $what, "it takes $space bytes, $ARCHIVE_LIMIT can be sent at once", 'restore parts of it one by one') if $space > $ARCHIVE_LIMIT;
    my ($sum, $length) = (Digest::SHA->new(256), 0);
    my $result = pack_archive($place, $args, sub { $sum->add($_[0]); $length += length $_[0]; return $length <= $ARCHIVE_LIMIT });
    must_have_packed($result);
    my $sockets = () = $result->{err} =~ /:[ ]socket[ ]ignored$/gmx;
    return { %facts, bytes => $length, sha256 => $sum->hexdigest, sockets => $sockets };
}

sub write_stdout {
    my ($bytes) = @_;
    while (length $bytes) {
        my $sent = syswrite STDOUT, $bytes;
        next if !defined $sent && $!{EINTR};
        return 0 if !defined $sent;
        substr $bytes, 0, $sent, '';
    }
    return 1;
}

# Returns a callback that passes the archive on as it arrives. If all of it matches the approved SHA-256, the word "sound"
# follows, which lets moves.sh put it in place.
sub archive_reader {
    my ($args, $seen) = @_;
    my $sum = Digest::SHA->new(256);
    my $reading = IO::Select->new(\*STDIN);
    my $last = Time::HiRes::time();
    %{$seen} = (bytes => 0, sha256 => '');
    return sub {
        return if $seen->{ended};
        my $left = $args->{bytes} - $seen->{bytes};
        if (!$left) {
            @{$seen}{qw(ended sha256)} = (1, $sum->hexdigest);
            return $seen->{sha256} eq $args->{sha256} ? "sound\n" : undef;
        }
        my $got = -1;
        my $bytes = '';
        $got = sysread STDIN, $bytes, $left < 65_536 ? $left : 65_536 if $reading->can_read(0.1);
        $got = -1 if !defined $got && $!{EINTR};
        $seen->{ended} = 1 if !$got || Time::HiRes::time() - $last > $ARCHIVE_PAUSE;
        return if $seen->{ended};
        return '' if $got < 0;
        $last = Time::HiRes::time();
        $sum->add($bytes);
        $seen->{bytes} += $got;
        return $bytes;
    };
}

# Does the same as restore_state. But leftovers of an interrupted unpack count as absent once no call works on the
# container, since the next try removes them.
sub unpack_state {
    my ($args, $place, $names, $alone) = @_;
    my $state = restore_state($args, $place, $names);
    return $state if $state->{state} ne 'partial' || current_entry($place, $names->{kept});
    return { state => 'unknown', evidence => "under way: $state->{evidence}" } if !$alone && is_busy("ct-$args->{vmid}");
    return { state => 'absent', evidence => "$state->{evidence}; the next try clears it away", left => 1 };
}

sub file_unpack_probe {
    my ($args) = @_;
    my $place = place_of($args);
    my $state = unpack_state($args, $place, names_of($place, $args), 0);
    return { state => $state->{state}, evidence => $state->{evidence} };
}

sub file_unpack {
    my ($args) = @_;
    my $what = 'nothing was restored';
    my $place = place_of($args);
    my $names = names_of($place, $args);
    fault('conflict', $what, "CT $args->{vmid} is locked (" . one_line($place->{config}{now}{lock}) . ')', 'wait until the lock is gone') if $place->{config}{now}{lock};
    must_be_volume($place, $what);
    must_be_writable($place, $what);
    my $old = current_entry($place, $names->{target});
    parent_folder($place, $names, $what);
    # Also of a running container: no program of its own is trusted with a stranger's archive.
    my $access = { %{ with_access($place, 'live') }, inside => 0, live => '/dst' };
    my $new = $args->{overwrite} ? $names->{target} : $names->{beside};
    my $keep = $old && $args->{overwrite} ? 1 : 0;
    my $before = unpack_state($args, $place, $names, 1);
    return restore_answer($args, $place, $names, $new, $keep, 0) if $before->{state} eq 'done';
    fault('in-doubt', $what, "this restore was already started: $before->{evidence}", 'check it, then start a new restore') if $before->{state} ne 'absent';
    run_moves($access, $names, 'clean', [$names->{temporary} =~ m{([^/]+)\z}x], []) if $before->{left};
    fault('conflict', $what, shown_path($place, $_) . ' is there already', 'try again with another time') for grep { current_entry($place, $_) } $names->{temporary}, $names->{beside}, $names->{kept};
    must_hold_no_mount($access, $names->{target}, $what, $BESIDE) if $keep;
    must_have_room($place, $args->{bytes}, $what);
    my %record = (vmid => $args->{vmid}, run => $args->{run}, from => $args->{from}, overwrite => $args->{overwrite}, stamp => $args->{stamp}, state => 'begun', at => time,
        dataset => $place->{dataset}{dataset}, volume => $place->{volume}, point => MIME::Base64::encode_base64($place->{point}, ''), target => MIME::Base64::encode_base64($names->{target}, ''), kept => $keep);
    $record{$_} = 1 for grep { $args->{$_} } qw(hideCopy asLog);
    write_record($args->{vmid}, $args->{run}, \%record);
    return unpack_steps($access, $names, $new, $keep) if $DRY_RUN;
    my $result = unpack_archive($args, $access, $names, $new, $keep);
    my $left = defined $result->{code} && $result->{code} == 26;
    restore_failed($access, $names, $result, { new => $new, kept => $keep, old => $old, what => $what }) if !ok($result) && !$left;
    return { %{ finish_restore($args, $place, $names, $new, \%record) }, $left ? (left => shown_path($place, $names->{temporary})) : () };
}

# Runs moves.sh on what comes in. Ends the call when that was not the approved archive: then nothing was changed.
sub unpack_archive {
    my ($args, $access, $names, $new, $keep) = @_;
    my ($temporary, $last, $kept) = map { m{([^/]+)\z}x ? $1 : '' } $names->{temporary}, $new, $names->{kept};
    my @arguments = ($args->{bytes}, $temporary, $names->{name}, $last, $keep ? $kept : '', $access->{mounted} ? 'sync' : ());
    my %seen;
    my $result = run_moves($access, $names, 'unpack', \@arguments, [], { more => archive_reader($args, \%seen) });
    return $result if ok($result) || exists_if_known($access, $names->{temporary}) // 1;
    my $what = 'nothing was restored';
    my $code = $result->{code} // 0;
    fault('refused', $what, "only $seen{bytes} of $args->{bytes} bytes of the archive arrived", 'try again; nothing was changed') if $seen{ended} && $seen{bytes} < $args->{bytes};
    fault('changed', $what, "the archive that arrived is not the approved one (SHA-256 $seen{sha256})", 'plan it again; nothing was changed') if $code == 27;
    fault('refused', $what, 'the archive contains something else than ' . visible($names->{name}, 300), 'restore it by hand; nothing was changed') if $code == 28;
    return $result;
}

sub unpack_steps {
    my ($access, $names, $new, $keep) = @_;
    my $live = $access->{live};
    run_on_files($access, $_, {}) for ['mkdir', '-m', '700', '--', "$live/$names->{temporary}"], ['tar', '--extract', '--directory', "$live/$names->{temporary}"],
      ($keep ? ['mv', '-T', '--no-clobber', '--', "$live/$names->{target}", "$live/$names->{kept}"] : ()),
      ['mv', '-T', '--no-clobber', '--', "$live/$names->{temporary}/$names->{name}", "$live/$new"], ['rmdir', '--', "$live/$names->{temporary}"];
    return {};
}

$VERB{'file.pack'} = {
    args => { vmid => [\&a_vmid, 1], path => [\&a_path, 0], pathBase64 => [\&a_path64, 0], volume => [\&a_volume, 0], from => [\&a_version, 1], guid => [\&a_guid, 0], bytes => [\&a_length, 0] },
    run => \&file_pack,
};
$VERB{'file.unpack'} = {
    args => { vmid => [\&a_vmid, 1], run => [\&an_id, 1], path => [\&a_path, 0], pathBase64 => [\&a_path64, 0], from => [\&a_version, 1], overwrite => [\&a_flag, 1],
        stamp => [\&a_stamp, 1], bytes => [\&a_length, 1], sha256 => [\&a_sha256, 1], keepOwner => [\&a_flag, 0], hideCopy => [\&a_flag, 0], asLog => [\&a_flag, 0] },
    changes => 'vmid', run => \&file_unpack, probe => \&file_unpack_probe, archive => 1,
};

1;
