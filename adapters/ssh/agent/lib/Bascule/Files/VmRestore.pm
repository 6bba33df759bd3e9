package Bascule::Files::VmRestore;

# file.unpack and file.undo in a VM: one file, written beside its target and then moved.

use strict;
use warnings;
use utf8;

use Digest::SHA ();
use Fcntl qw(S_IMODE);
use MIME::Base64 ();
use POSIX ();

use Bascule::Answers qw(false fault is_fault one_line true visible);
use Bascule::Commands qw($DRY_RUN failure_reason ok record_dry_run);
use Bascule::Files::Archive qw(archive_reader);
use Bascule::Files::Disks qw(is_full);
use Bascule::Files::Moves qw($BESIDE);
use Bascule::Files::Paths qw(checked_path path_of shown_path);
use Bascule::Files::Restore qw($FREE_SPACE names_of record_of restore_answer write_record);
use Bascule::Files::Undo qw(restored_name);
use Bascule::Files::VmFiles qw($CHECK_IN_VM $VM_FILE_LIMIT must_look_in_vm run_in_vm_folder serve_vms vm_place);
use Bascule::Locks qw(is_busy);

my $NOT_RESTORED = 'nothing was restored';
my $NOT_UNDONE   = 'nothing was undone';

# In base64, a piece stays below what qm passes on.
my $PIECE = 737_280;

my %VM_STEP_FAILED = (
    20 => 'its folder is another one now',
    21 => 'no folder to copy into could be made',
    22 => 'it could not be written',
    23 => 'the current one could not be moved away',
    24 => 'it could not be given its name',
    27 => 'what arrived in the VM is not the approved file',
    29 => 'owner, mode or SELinux label could not be set',
);

sub why_vm_step_failed {
    my ($result) = @_;
    return 'its disk is full: ' . one_line($result->{err}) if is_full($result);
    return join ': ', $VM_STEP_FAILED{ $result->{code} // 0 } // (), failure_reason($result);
}

# Adds the names of a restore to a place. They are single names in its folder; `new` is that of the restored file.
sub with_vm_names {
    my ($place, $restore) = @_;
    my $paths = names_of($place, $restore);
    $paths->{new} = restored_name($restore, $paths);
    my %names = map { $_ => $paths->{$_} =~ m{([^/]+)\z}x } qw(target new temporary kept undone);
    return { %{$place}, paths => $paths, names => \%names };
}

# Returns what look_in_vm does, and the entry of each of those names under its role.
sub look_at_restore {
    my ($place) = @_;
    my $names = $place->{names};
    my $seen  = must_look_in_vm($place, '', @{$names}{ sort keys %{$names} });
    return { %{$seen}, map { $_ => $seen->{entries}{ $names->{$_} } } keys %{$names} };
}

sub shown_in_vm {
    my ($place, $role) = @_;
    return shown_path($place, $place->{paths}{$role});
}

sub has_inode {
    my ($entry, $inode) = @_;
    return ($entry ? $entry->{ino} : '') eq ($inode // '');
}

# The record has both inodes before anything is moved, so the files alone tell how far a restore came.
sub vm_restore_state {
    my ($args, $place, $seen) = @_;
    my $record = record_of($args->{vmid}, $args->{run})
      // return { state => 'absent', evidence => 'no restore of this run is recorded on this node' };
    return { state => 'unknown', evidence => 'this run restored something else' }
      if $record->{target} ne MIME::Base64::encode_base64($place->{relative}, '') || $record->{from} ne $args->{from};
    my $is_begun = $record->{state} eq 'begun';
    return { state => 'absent', evidence => 'begun, but nothing was moved' }
      if $is_begun && (!defined $record->{ino} || has_inode($seen->{new}, $record->{kept_ino}));
    my $kept = $seen->{kept} ? '; the old one is ' . shown_in_vm($place, 'kept') : '';
    return { state => 'unknown', evidence => "recorded as $record->{state}, but it is not in its place$kept" }
      if !has_inode($seen->{new}, $record->{ino});
    return { state => 'partial', evidence => "it is in its place$kept, which is not closed to other accounts" }
      if $is_begun && is_open_copy($seen->{kept});
    return { state => 'done', evidence => 'it stands as ' . shown_in_vm($place, 'new') . $kept };
}

# A link has no mode, and a file with further names would be closed under all of them.
sub can_be_closed {
    my ($entry) = @_;
    return $entry && $entry->{type} eq 'file' && $entry->{links} == 1;
}

sub is_open_copy {
    my ($entry) = @_;
    return can_be_closed($entry) && ($entry->{uid} != 0 || $entry->{mode} ne '0600');
}

sub vm_unpack_probe {
    my ($args) = @_;
    return { state => 'unknown', evidence => 'a call still works in this VM' } if is_busy("ct-$args->{vmid}");
    # This much is known without the agent, which may be what has failed.
    my $record = record_of($args->{vmid}, $args->{run});
    return { state => 'absent', evidence => 'this node has moved no file for this run' } if !$record || !defined $record->{ino};
    my $place = with_vm_names(vm_place($args->{vmid}, path_of($args)), $args);
    return vm_restore_state($args, $place, look_at_restore($place));
}

sub must_have_room_in_vm {
    my ($args, $place, $seen) = @_;
    my $folder = visible($place->{parent}, 4000);
    fault('conflict', $NOT_RESTORED, "there is no folder $folder, and only single files come back into a VM",
        'make that folder in the VM, then ask again')
      if !$seen->{has_folder};
    fault('conflict', $NOT_RESTORED, "$folder is mounted read-only", $CHECK_IN_VM) if $seen->{mount}{access} eq 'ro';
    fault('conflict', $NOT_RESTORED, "$place->{shown} is a $seen->{target}{type} now", $BESIDE)
      if $args->{overwrite} && $seen->{target} && $seen->{target}{type} !~ /\A(?:file|symlink)\z/x;
    my $copy = $args->{overwrite} ? 'kept' : 'new';
    fault('conflict', $NOT_RESTORED, shown_in_vm($place, $copy) . ' is there already', 'try again with another time')
      if $seen->{$copy};
    fault('conflict', $NOT_RESTORED, "its disk is full: it takes $args->{bytes} bytes, $seen->{free} are free", $FREE_SPACE)
      if defined $seen->{free} && $args->{bytes} > $seen->{free};
    return;
}

# Nothing goes to the VM before all of the approved archive is here.
sub approved_archive {
    my ($args) = @_;
    my $read    = archive_reader($args, \my %seen);
    my $archive = '';
    while (defined(my $piece = $read->())) { $archive .= $piece }
    fault('refused', $NOT_RESTORED, "only $seen{bytes} of $args->{bytes} bytes of the archive arrived",
        'try again; nothing was changed')
      if $seen{bytes} < $args->{bytes};
    fault('changed', $NOT_RESTORED, "the archive that arrived is not the approved one (SHA-256 $seen{sha256})",
        'plan it again; nothing was changed')
      if $seen{sha256} ne $args->{sha256};
    # Only numbers and a hash are taken from it for a command line, so it can be untainted.
    my ($approved) = $archive =~ /\A(.*)sound\n\z/xs;
    return $approved;
}

# Takes the one plain file out of a tar: {mode, uid, gid, mtime, content}. No name in the archive is used.
sub only_file_of {
    my ($archive) = @_;
    my %extended;
    for my $header (1, 2) {
        last if length $archive < 512;
        my ($type, @fields) = unpack '@156 a @100 A8 A8 A8 A12 A12', $archive;
        my %file;
        @file{qw(mode uid gid size mtime)} = map { /\A([0-7]{1,12})\z/x ? oct $1 : undef } @fields;
        %file = (%file, %extended);
        last if !defined $file{size} || 512 + $file{size} > length $archive;
        my $blocks  = substr $archive, 0, 512 + 512 * POSIX::ceil($file{size} / 512), '';
        my $content = substr $blocks, 512, $file{size};
        if ($type ne 'x') {
            last if $type ne '0' || $archive =~ /[^\0]/x || grep { !defined } values %file;
            return { %file, mode => sprintf('%04o', S_IMODE($file{mode})), content => $content };
        }
        # A header of pax comes first where a name is long or an id is large.
        %extended = $content =~ /^[0-9]+[ ](uid|gid)=([0-9]{1,10})$/gmx;
    }
    return fault('refused', $NOT_RESTORED, 'only a single file comes back into a VM', 'restore the files one by one');
}

# Writes the file into a folder of its own beside the target, and returns its inode.
sub stage_in_vm {
    my ($place, $file) = @_;
    my $step = sub {
        my ($action, $words, $stdin) = @_;
        my $result = run_in_vm_folder($place, $action, [@{ $place->{names} }{qw(temporary target)}, @{$words}], $stdin);
        return $result->{told} if ok($result);
        return fault('refused', $NOT_RESTORED, why_vm_step_failed($result), is_full($result) ? $FREE_SPACE : $CHECK_IN_VM);
    };
    for my $number (0 .. length($file->{content}) / $PIECE) {
        $step->('receive', [$number], MIME::Base64::encode_base64(substr $file->{content}, $number * $PIECE, $PIECE));
    }
    my $told = $step->('seal', [$file->{sha256}, "$file->{uid}:$file->{gid}", @{$file}{qw(mode mtime)}]);
    my ($inode) = ($told->{inode} // '') =~ /\A([0-9]{1,20})\n\z/x;
    return $inode // fault('refused', $NOT_RESTORED, 'the VM does not tell what it has written', $CHECK_IN_VM);
}

# Returns what to add to a failure if the temporary folder may be left. The agent may be gone by now.
sub clean_in_vm {
    my ($place) = @_;
    my $is_gone = eval { ok(run_in_vm_folder($place, 'clean', [@{ $place->{names} }{qw(temporary target)}])) };
    return $is_gone ? '' : '; this folder may be left, and can be deleted: ' . shown_in_vm($place, 'temporary');
}

sub vm_file_unpack {
    my ($args) = @_;
    # The archive has a few headers besides the file.
    fault('refused', $NOT_RESTORED, "at most $VM_FILE_LIMIT bytes are written into a VM", 'copy it there by hand')
      if $args->{bytes} > $VM_FILE_LIMIT + 16_384;
    my $file  = $DRY_RUN ? undef : only_file_of(approved_archive($args));
    my $place = with_vm_names(vm_place($args->{vmid}, path_of($args)), $args);
    my $paths = $place->{paths};
    my $seen  = look_at_restore($place);
    my $before = vm_restore_state($args, $place, $seen);
    return restore_answer($args, $place, $paths, $paths->{new}, $seen->{kept}, 0) if $before->{state} eq 'done';
    fault('in-doubt', $NOT_RESTORED, "this restore was already started: $before->{evidence}", $CHECK_IN_VM)
      if $before->{state} ne 'absent';
    must_have_room_in_vm($args, $place, $seen);
    my $old = $seen->{new};
    return dry_run_vm_moves($place, $old ? [qw(target kept)] : (), [qw(temporary new)]) if $DRY_RUN;

    $file->{sha256} = Digest::SHA::sha256_hex($file->{content});
    my @of_copy = $args->{keepOwner} ? ($file->{uid}, sprintf '%04o', oct($file->{mode}) & oct 700) : (0, '0600');
    @{$file}{qw(uid mode)} = @of_copy if !$args->{overwrite};
    my %record = (%{$args}{qw(vmid run from overwrite stamp)}, %{$file}{qw(sha256 uid gid mode)},
        state => 'begun', at => time, dataset => 'vm', volume => 'vm', point => '', kept => $old ? 1 : 0,
        target => MIME::Base64::encode_base64($place->{relative}, ''));
    $record{$_} = 1 for grep { $args->{$_} } qw(hideCopy asLog);
    @record{qw(kept_ino kept_uid kept_mode)} = @{$old}{qw(ino uid mode)} if $old;
    write_record($args->{vmid}, $args->{run}, \%record);
    clean_in_vm($place) if $seen->{temporary};
    $record{ino} = eval { stage_in_vm($place, $file) } // staging_failed($place, $@);
    write_record($args->{vmid}, $args->{run}, \%record);
    my $left = place_in_vm($args, $place, $old);
    write_record($args->{vmid}, $args->{run}, { %record, state => 'done', at => time });
    return { %{ restore_answer($args, $place, $paths, $paths->{new}, $old, 1) }, $left ? (left => $left) : () };
}

# No move was ordered yet, so even after a lost answer the result is certain.
sub staging_failed {
    my ($place, $error) = @_;
    die $error if !is_fault($error);
    my $why = $error->{kind} eq 'in-doubt' ? "its guest agent stopped answering ($error->{why})" : $error->{why};
    return fault('refused', $NOT_RESTORED, "$why; $place->{shown} is untouched" . clean_in_vm($place), $error->{next});
}

# Returns the path of the temporary folder if that is left.
sub place_in_vm {
    my ($args, $place, $old) = @_;
    my $names  = $place->{names};
    my @kept   = $old ? ($names->{kept}, $names->{kept}, "$old->{ino}:$old->{uid}", 0, '0600') : ('');
    my $result = run_in_vm_folder($place, 'place', [@{$names}{qw(temporary target new)}, @kept]);
    my $seen   = look_after_moves($place);
    my $after  = vm_restore_state($args, $place, $seen);
    return $seen->{temporary} && shown_in_vm($place, 'temporary') if $after->{state} eq 'done';
    my $why = why_vm_step_failed($result);
    staging_failed($place, { kind => 'refused', why => $why, next => $CHECK_IN_VM }) if $after->{state} eq 'absent';
    return fault('in-doubt', 'the restore did not finish', "$why; $after->{evidence}", $CHECK_IN_VM);
}

sub look_after_moves {
    my ($place) = @_;
    return eval { look_at_restore($place) }
      // fault('in-doubt', 'the files may have been moved', is_fault($@) ? $@->{why} : one_line($@), $CHECK_IN_VM);
}

sub dry_run_vm_moves {
    my ($place, @moves) = @_;
    record_dry_run("VM $place->{vmid}:", ['mv', map { "/$place->{paths}{$_}" } @{$_}], {}) for @moves;
    return {};
}

sub recorded_vm_restore {
    my ($args) = @_;
    my $record = record_of($args->{vmid}, $args->{run});
    fault('not-found', $NOT_UNDONE, 'no restore of this run into a VM is recorded on this node', 'ask the node the VM was on')
      if !$record || $record->{volume} ne 'vm' || !defined $record->{ino};
    my $path = checked_path('the recorded path', '/' . MIME::Base64::decode_base64($record->{target}));
    return ($record, with_vm_names(vm_place($args->{vmid}, $path), { %{$record}, hideUndone => $args->{hideUndone} }));
}

# Tells how far an undo came: none, half (the restored one is aside), moved (modes are left to set), all or unknown.
sub vm_undo_progress {
    my ($record, $seen) = @_;
    return 'none' if has_inode($seen->{new}, $record->{ino});
    return 'unknown' if !has_inode($seen->{undone}, $record->{ino});
    if ($record->{kept}) {
        my $back = $seen->{target} // return 'half';
        return 'unknown' if !has_inode($back, $record->{kept_ino});
        return 'moved' if "@{$back}{qw(uid mode)}" ne "@{$record}{qw(kept_uid kept_mode)}" && can_be_closed($back);
    }
    return is_open_copy($seen->{undone}) ? 'moved' : 'all';
}

sub vm_undo_probe {
    my ($args) = @_;
    return { state => 'unknown', evidence => 'a call still works in this VM' } if is_busy("ct-$args->{vmid}");
    my ($record, $place) = recorded_vm_restore($args);
    my $evidence = "recorded as $record->{state}";
    return { state => 'done',   evidence => $evidence } if $record->{state} eq 'undone';
    return { state => 'absent', evidence => $evidence } if $record->{state} ne 'undoing';
    my $progress = vm_undo_progress($record, look_at_restore($place));
    return { state => 'done',   evidence => 'the files are back in their places' } if $progress eq 'all';
    return { state => 'absent', evidence => "$evidence, but nothing was moved" } if $progress eq 'none';
    return { state => 'unknown', evidence => $evidence };
}

sub must_be_undoable_in_vm {
    my ($place, $record, $seen, $progress) = @_;
    fault('conflict', $NOT_UNDONE, 'more than 24 hours have passed', 'move the files by hand') if time - $record->{at} > 86_400;
    my $differs = $progress eq 'none' && grep { ($seen->{new}{$_} // '') ne $record->{$_} } qw(sha256 uid gid mode);
    fault('changed', $NOT_UNDONE, shown_in_vm($place, 'new') . ' was changed or moved since', $CHECK_IN_VM)
      if $differs || $progress eq 'unknown';
    fault('changed', $NOT_UNDONE, 'the previous one is gone: ' . shown_in_vm($place, 'kept'), 'restore it from a backup')
      if $record->{kept} && $progress ne 'moved' && !has_inode($seen->{kept}, $record->{kept_ino});
    fault('conflict', $NOT_UNDONE, shown_in_vm($place, 'undone') . ' is there already', 'move it away and try again')
      if $progress eq 'none' && $seen->{undone};
    return;
}

# As in a container, nothing that changed since is touched, nothing is deleted, and an undo that stopped goes on.
sub vm_file_undo {
    my ($args) = @_;
    my ($record, $place) = recorded_vm_restore($args);
    my $seen     = look_at_restore($place);
    my $progress = $record->{state} eq 'undone' ? 'all' : vm_undo_progress($record, $seen);
    return { vmid => $args->{vmid}, changed => false(), evidence => 'it was undone before' } if $progress eq 'all';
    must_be_undoable_in_vm($place, $record, $seen, $progress);
    return dry_run_vm_moves($place, [qw(new undone)], $record->{kept} ? [qw(kept target)] : ()) if $DRY_RUN;
    write_record($args->{vmid}, $args->{run}, { %{$record}, state => 'undoing' });
    my $names  = $place->{names};
    my $result = run_in_vm_folder($place, 'undo', [
        $progress eq 'none' ? $names->{new} : '', @{$names}{qw(undone target)},
        $record->{kept} && $progress ne 'moved' ? $names->{kept} : '',
        $record->{kept} ? ($names->{target}, "$record->{kept_ino}:0", @{$record}{qw(kept_uid kept_mode)}) : (),
        $names->{undone}, "$record->{ino}:$record->{uid}", 0, '0600',
    ]);
    my $after = vm_undo_progress($record, look_after_moves($place));
    my $aside = shown_in_vm($place, 'undone');
    fault('refused', $NOT_UNDONE, why_vm_step_failed($result), "$CHECK_IN_VM; nothing was changed") if $after eq 'none';
    fault('in-doubt', 'the undo did not finish', why_vm_step_failed($result) . "; the restored one may be $aside", $CHECK_IN_VM)
      if $after ne 'all';
    write_record($args->{vmid}, $args->{run}, { %{$record}, state => 'undone' });
    return { vmid => $args->{vmid}, changed => true(), back => $record->{kept} ? $place->{shown} : undef, aside => $aside };
}

serve_vms('file.unpack', run => \&vm_file_unpack, probe => \&vm_unpack_probe);
serve_vms('file.undo',   run => \&vm_file_undo,   probe => \&vm_undo_probe);

1;
