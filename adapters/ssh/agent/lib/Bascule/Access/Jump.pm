package Bascule::Access::Jump;

# Lines of a jump account.
# sshd uses the first unexpired line of a key and ignores the rest, so only one of a person's two grants would work.
# Therefore each line also carries the permitopen options of the same key's lines that expire later, and the line that
# expires first comes first. When it expires, the next one allows what is left. A second port-forwarding marks where the
# borrowed options begin.

use strict;
use warnings;
use utf8;

use Bascule::Access::KeyLines qw(key_line marker_of option_list);
use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(with_borrowed_options without_borrowed_options);

# Parses one of our lines into its key, `own` (its own options), `end` and `opens` (its own permitopen options). Any other
# line gives nothing.
sub jump_parts {
    my ($line) = @_;
    my $key = key_line($line);
    return if !defined marker_of($key);
    my ($mark, @own) = (0);
    for my $option (option_list($key->{options})) {
        last if $option eq 'port-forwarding' && $mark++;
        push @own, $option;
    }
    my ($end) = map { /\Aexpiry-time="([0-9]{8,14})Z?"\z/x ? $1 : () } @own;
    my @opens = grep { /\Apermitopen=/x } @own;
    return if !$mark || !defined $end || !@opens;
    return { %{$key}, own => join(',', @own), end => $end . '0' x (14 - length $end), opens => \@opens };
}

sub jump_line {
    my ($parts, @borrowed) = @_;
    my $options = join ',', $parts->{own}, (@borrowed ? ('port-forwarding', @borrowed) : ());
    return "$options $parts->{type} $parts->{base64} $parts->{comment}\n";
}

# Removes the borrowed options from a file's text, so that it can be compared with a request.
sub without_borrowed_options {
    my ($text) = @_;
    return join '', map { my $parts = jump_parts($_ =~ s/\n\z//rx); $parts ? jump_line($parts) : $_ } $text =~ /([^\n]*\n|[^\n]+\z)/gx;
}

# Writes the text as sshd needs it: foreign lines unchanged, then ours, sorted by expiry.
sub with_borrowed_options {
    my ($text) = @_;
    my (@foreign, @ours);
    for my $line ($text =~ /([^\n]*\n|[^\n]+\z)/gx) {
        my $parts = jump_parts($line =~ s/\n\z//rx);
        if   ($parts) { push @ours,    $parts }
        else          { push @foreign, $line }
    }
    @ours = sort { $a->{end} cmp $b->{end} } @ours;
    my $new = join '', @foreign;
    $new .= "\n" if @ours && $new ne '' && $new !~ /\n\z/x;
    while (my $parts = shift @ours) {
        my %has = map { $_ => 1 } @{ $parts->{opens} };
        $new .= jump_line($parts, grep { !$has{$_}++ } map { @{ $_->{opens} } } grep { $_->{base64} eq $parts->{base64} } @ours);
    }
    return $new;
}

1;
