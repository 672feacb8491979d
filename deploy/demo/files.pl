#!/usr/bin/perl
# Writes the files of the demo to stdout, with nothing but the Perl of every Debian image.
#
#   files.pl town        an extract of an invented town, .osm.pbf: 7 streets cross 7 avenues, 500 m apart
#   files.pl portrait N  a grey silhouette, JPEG; N from 1 to 3 chooses its shade
use strict;
use warnings;

binmode STDOUT;
my ($what, $shade) = (@ARGV, '', '');
if    ($what eq 'town')                             { print town() }
elsif ($what eq 'portrait' && $shade =~ /^[1-3]\z/) { print portrait($shade) }
else                                                { die "expected `town` or `portrait 1` to `portrait 3`\n" }

# Protocol Buffers: a number, a signed one, and the two kinds of field.
sub varint { my ($n) = @_; $n < 128 ? chr $n : chr($n & 127 | 128) . varint($n >> 7) }
sub signed { my ($n) = @_; varint($n < 0 ? -2 * $n - 1 : 2 * $n) }
sub number { my ($field, $n) = @_; varint($field << 3) . varint($n) }
sub bytes  { my ($field, @parts) = @_; my $all = join '', @parts; varint($field << 3 | 2) . varint(length $all) . $all }
sub deltas { my $last = 0; map { my $step = $_ - $last; $last = $_; signed($step) } @_ }

sub block {
    my ($type, @parts) = @_;
    my $blob = bytes(1, @parts);
    my $head = bytes(1, $type) . number(3, length $blob);
    pack('N', length $head) . $head . $blob;
}

sub town {
    my @names = (
        map({"$_ Street"} qw(Elm Oak Ash Birch Cedar Maple Pine)),
        map({"$_ Avenue"} qw(First Second Third Fourth Fifth Sixth Seventh)),
    );
    my @strings = ('', qw(highway name residential secondary), @names);
    # Corner 1 is in the south-west. Places count in 100 nanodegrees.
    my $corners = bytes(2,
        bytes(1, deltas(1 .. 49)),
        bytes(8, deltas(map { 407_580_000 + (int($_ / 7) - 3) * 45_000 } 0 .. 48)),
        bytes(9, deltas(map { -739_855_000 + ($_ % 7 - 3) * 59_000 } 0 .. 48)));
    my @ways = map {
        my $way = $_;
        my @along = map { 1 + ($way < 7 ? 7 * $way + $_ : 7 * $_ + $way - 7) } 0 .. 6;
        bytes(3, number(1, $way + 1), bytes(2, "\1\2"), bytes(3, chr($way < 7 ? 3 : 4), chr(5 + $way)), bytes(8, deltas(@along)));
    } 0 .. $#names;
    block('OSMHeader', bytes(4, 'OsmSchema-V0.6'), bytes(4, 'DenseNodes'))
        . block('OSMData', bytes(1, map { bytes(1, $_) } @strings), bytes(2, $corners), bytes(2, @ways));
}

# Each block of 8 by 8 pixels has one shade, so the picture needs no cosine transform.
sub portrait {
    my ($shade) = @_;
    my ($blocks, $bits, $last) = (128, '', 0);
    for my $at (0 .. $blocks**2 - 1) {
        my ($x, $y) = (($at % $blocks + .5) / $blocks - .5, (int($at / $blocks) + .5) / $blocks);
        my $is_figure = $x**2 + ($y - .38)**2 < .2**2 || $x**2 + ($y - 1.02)**2 < .4**2;
        my $level = $is_figure ? 30 * $shade - 90 : 100;
        my $step = $level - $last;
        my $size = $step ? length sprintf('%b', abs $step) : 0;
        # The size of the step, the step, and the end of the block.
        $bits .= sprintf('%04b', $size) . ($size ? sprintf('%0*b', $size, $step < 0 ? $step + 2**$size - 1 : $step) : '') . '0';
        $last = $level;
    }
    my $segment = sub { my ($marker, $body) = @_; pack('CCn', 0xff, $marker, 2 + length $body) . $body };
    "\xff\xd8"
        . $segment->(0xdb, pack 'C*', 0, (8) x 64)
        . $segment->(0xc0, pack 'CnnC*', 8, 8 * $blocks, 8 * $blocks, 1, 1, 0x11, 0)
        . $segment->(0xc4, pack 'C*', 0x00, 0, 0, 0, 12, (0) x 12, 0 .. 11)
        . $segment->(0xc4, pack 'C*', 0x10, 1, (0) x 15, 0)
        . $segment->(0xda, pack 'C*', 1, 1, 0, 0, 63, 0)
        . pack('B*', $bits . '1' x (-length($bits) % 8)) =~ s/\xff/\xff\0/gr
        . "\xff\xd9";
}
