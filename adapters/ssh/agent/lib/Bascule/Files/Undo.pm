package Bascule::Files::Undo;

# file.undo.

use strict;
use warnings;
use utf8;

use Fcntl qw(S_ISDIR S_ISLNK);
use MIME::Base64 ();

use Bascule::Answers qw(false fault one_line true);
use Bascule::Commands qw($DRY_RUN failure_reason);
use Bascule::Exporter qw(import);
use Bascule::Fields qw(a_flag a_vmid an_id);
use Bascule::Files::Disks qw(is_full must_fit_storage);
use Bascule::Files::Entries qw(open_entry);
use Bascule::Files::Moves qw(
    current_entry exists_if_known must_hold_no_mount restrict_to_root run_moves set_owner_and_mode with_access
);
use Bascule::Files::Owners qw(root_uid_on_node);
use Bascule::Files::Paths qw(checked_path shown_path);
use Bascule::Files::Places qw(is_place_of_record place_of);
use Bascule::Files::Restore qw($FREE_SPACE names_of record_of write_record);
use Bascule::Files::Sharers qw(must_be_writable);
use Bascule::Files::Trees qw(change_time tree_state);
use Bascule::Locks qw(is_busy);
use Bascule::Registry qw(%VERB);

our @EXPORT_OK = qw(restored_name);

# Returns the record of a restore, with the place and the names that its request had.
sub recorded_restore {
    my ($args) = @_;
    my $record = record_of($args->{vmid}, $args->{run}) or fault('not-found', 'nothing was undone', 'no restore of this run is recorded on this node', 'ask the node the container was on');
    my $path = checked_path('the recorded path', MIME::Base64::decode_base64($record->{point}) . '/' . MIME::Base64::decode_base64($record->{target}));
    ($path) = $path =~ /\A(.*)\z/xs;
    my $place = place_of({ vmid => $args->{vmid}, path => $path });
    fault('changed', 'nothing was undone', 'the path is on another volume than the restore was made on', 'check it inside the container') if !is_place_of_record($place, $record);
    return ($record, $place, names_of($place, { %{$args}{qw(run hideUndone)}, %{$record}{qw(stamp hideCopy asLog)} }));
}

sub restored_name {
    my ($record, $names) = @_;
    return $record->{overwrite} ? $names->{target} : $names->{beside};
}

# A restored folder got its name after all in it was written, so whatever is newer was changed since. That serves for the
# records of older programs too. The digest, which they lack, also holds when the node's clock was set back.
sub must_be_as_restored {
    my ($place, $new, $record, $what) = @_;
    my $seen = current_entry($place, $new);
    my $shown = shown_path($place, $new);
    fault('changed', $what, "$shown was changed or moved since", 'check it inside the container')
      if !$seen || $seen->{stat}[1] ne $record->{ino} || change_time($seen->{stat}) ne ($record->{moved_back} // $record->{ctime});
    return if !S_ISDIR($seen->{stat}[2]);
    my $tree = tree_state($seen);
    my $differs = $tree->{complete} && defined $record->{tree} && $tree->{digest} ne $record->{tree};
    fault('changed', $what, "something in $shown was changed since", 'check it inside the container') if $differs || $tree->{latest} > $record->{ctime};
    fault('refused', $what, "it is unknown whether something in $shown was changed since: it is too large to check, or cannot be read", 'move the files by hand')
      if !$tree->{complete};
    return;
}

# Tells from the files how far an undo came: 'none', 'half' (only the restored version was moved), 'all' or 'unknown'.
sub undo_progress {
    my ($place, $names, $record) = @_;
    my $is_restored = sub { my $stat = open_entry($place, 'live', $_[0])->{stat}; return $stat && $stat->[1] eq $record->{ino} };
    return 'none' if $is_restored->(restored_name($record, $names));
    return 'unknown' if !$is_restored->($names->{undone});
    return 'all' if !$record->{kept};
    my ($kept, $target) = map { scalar exists_if_known($place, $_) } @{$names}{qw(kept target)};
    return 'unknown' if !defined $kept || !defined $target || $kept == $target;
    return $kept ? 'half' : 'all';
}

sub file_undo_probe {
    my ($args) = @_;
    my ($record, $place, $names) = recorded_restore($args);
    my $evidence = "recorded as $record->{state}";
    return { state => 'done', evidence => $evidence } if $record->{state} eq 'undone';
    return { state => 'absent', evidence => $evidence } if $record->{state} ne 'undoing';
    return { state => 'unknown', evidence => $evidence } if is_busy("ct-$args->{vmid}") || undo_progress($place, $names, $record) ne 'none';
    return { state => 'absent', evidence => "$evidence, but nothing was moved" };
}

# Nothing that changed since is touched, and nothing is deleted. An undo that stopped goes on from where it is.
sub file_undo {
    my ($args) = @_;
    my $what = 'nothing was undone';
    my ($record, $place, $names) = recorded_restore($args);
    return { vmid => $args->{vmid}, changed => false(), evidence => 'it was undone before' } if $record->{state} eq 'undone';
    my $progress = $record->{state} eq 'undoing' ? undo_progress($place, $names, $record) : 'none';
    fault('in-doubt', $what, "the restore is recorded as $record->{state}", 'check it inside the container') if $record->{state} eq 'begun' || $progress eq 'unknown';
    fault('conflict', $what, 'more than 24 hours have passed', 'move the files by hand') if time - $record->{at} > 86_400;
    fault('conflict', $what, "CT $args->{vmid} is locked (" . one_line($place->{config}{now}{lock}) . ')', 'wait until the lock is gone') if $place->{config}{now}{lock};
    must_be_writable($place, $what);
    my $access = with_access($place, 'live');
    must_be_undoable($access, $names, $record, $what) if $progress eq 'none';
    # On a full volume ZFS refuses even a rename.
    fault('conflict', $what, 'the volume is full', $FREE_SPACE) if defined $place->{dataset}{free} && $place->{dataset}{free} == 0;
    must_fit_storage($place, 0, $what);
    write_record($args->{vmid}, $args->{run}, { %{$record}, state => 'undoing' });
    my $before = open_entry($place, 'live', restored_name($record, $names))->{stat};
    my $result = undo_moves($access, $names, $record, $progress);
    return {} if $DRY_RUN;
    undo_failed($args, $access, $names, $record, { %{$result}, before => $before }) if undo_progress($place, $names, $record) ne 'all';
    restore_owner_and_mode($place, $names->{target}, $record);
    restrict_to_root($place, $names->{undone});
    write_record($args->{vmid}, $args->{run}, { %{$record}, state => 'undone' });
    return { vmid => $args->{vmid}, changed => true(), back => $record->{kept} ? shown_path($place, $names->{target}) : undef, aside => shown_path($place, $names->{undone}) };
}

sub must_be_undoable {
    my ($access, $names, $record, $what) = @_;
    my $new = restored_name($record, $names);
    must_hold_no_mount($access, $new, $what, 'move the files by hand');
    must_be_as_restored($access, $new, $record, $what);
    fault('changed', $what, 'the previous one is gone: ' . shown_path($access, $names->{kept}), 'restore it from a snapshot') if $record->{kept} && !current_entry($access, $names->{kept});
    fault('conflict', $what, shown_path($access, $names->{undone}) . ' is there already', 'move it away and try again') if current_entry($access, $names->{undone});
    return;
}

# Only the same inode gets its owner and mode back: whoever can write the folder may have put another file in its place.
sub restore_owner_and_mode {
    my ($place, $relative, $record) = @_;
    return if !defined $record->{kept_ino};
    my $seen = current_entry($place, $relative);
    return if !$seen || $seen->{stat}[1] != $record->{kept_ino} || $seen->{stat}[4] != root_uid_on_node($place) || S_ISLNK($seen->{stat}[2]);
    return set_owner_and_mode($place, $relative, $seen, $record->{kept_uid}, $record->{kept_mode});
}

# The restored one becomes NAME.undone-TIME, then the old one gets its name back.
sub undo_moves {
    my ($access, $names, $record, $progress) = @_;
    my $live = $access->{live};
    my $new = $progress eq 'none' ? restored_name($record, $names) : '';
    my $kept = $record->{kept} && $progress ne 'all' ? $names->{kept} : '';
    my @steps = map { ['mv', '-T', '--no-clobber', '--', "$live/$_->[0]", "$live/$_->[1]"] } grep { $_->[0] ne '' } [$new, $names->{undone}], [$kept, $names->{target}];
    # Where only modes are left to set, a dry run must not answer that there is nothing to do.
    @steps = (['chmod', 'go=', '--', "$live/$names->{undone}"]) if !@steps;
    return run_moves($access, $names, 'undo', [map { m{([^/]+)\z}x ? $1 : '' } $new, $names->{undone}, $names->{name}, $kept], \@steps);
}

# Ends the call. If the restored version is still in its place, the restore is recorded as done again.
sub undo_failed {
    my ($args, $access, $names, $record, $result) = @_;
    my $what = 'nothing was undone';
    my $said = ' (' . failure_reason($result) . ')';
    my $progress = undo_progress($access, $names, $record);
    if ($progress eq 'half') {
        fault('in-doubt', $what, 'the old one could not be moved back; the restored one is ' . shown_path($access, $names->{undone}) . $said,
            is_full($result) ? 'free some space, then undo it again' : 'check it inside the container');
    }
    fault('in-doubt', $what, "it is unknown what was moved$said", 'check it inside the container') if $progress ne 'none' || $result->{late};
    my %again = (%{$record}, state => 'done');
    # Being moved away and back has set its change time.
    my $moved_back = ($result->{code} // 0) == 24;
    my ($now, $before) = (open_entry($access, 'live', restored_name($record, $names))->{stat}, $result->{before});
    $again{moved_back} = change_time($now) if $moved_back && $now && $before && "@{$now}[2, 4, 5, 7, 9]" eq "@{$before}[2, 4, 5, 7, 9]";
    write_record($args->{vmid}, $args->{run}, \%again);
    fault('conflict', $what, "the volume is full$said", $FREE_SPACE) if is_full($result);
    my $why = $moved_back ? 'the old one could not be moved back' : 'the restored one could not be moved away';
    return fault('refused', $what, "$why$said", 'check it inside the container and try again; nothing was changed');
}

$VERB{'file.undo'} = {
    args => { vmid => [\&a_vmid, 1], run => [\&an_id, 1], hideUndone => [\&a_flag, 0] },
    changes => 'vmid', run => \&file_undo, probe => \&file_undo_probe,
};

1;
