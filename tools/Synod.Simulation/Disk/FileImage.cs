using Synod.Paxos;
using static Synod.Simulation.Disk.SimulatedMedium;

namespace Synod.Simulation.Disk;

/// <summary>
/// The bytes of a file as a table of sectors. A sector is replaced and never changed, so images share their sectors
/// with each other and with the writes that they came from.
/// </summary>
internal sealed class FileImage
{
    private static readonly byte[] Zeros = new byte[SectorBytes];

    // An empty entry is a sector of zeros. The last sector can be short.
    private readonly ReadOnlyMemory<byte>[] _sectors;

    /// <summary>Creates a file of zeros.</summary>
    public FileImage(long length)
    {
        Length = length;
        _sectors = new ReadOnlyMemory<byte>[(length + SectorBytes - 1) / SectorBytes];
    }

    /// <summary>Creates a file with these bytes. The caller must not change them afterwards.</summary>
    public FileImage(ReadOnlyMemory<byte> bytes)
        : this(bytes.Length) => Write(0, bytes);

    public long Length { get; }

    public FileImage Clone()
    {
        var copy = new FileImage(Length);
        _sectors.CopyTo(copy._sectors, 0);
        return copy;
    }

    /// <returns>The number of bytes read. It is less than the buffer's length only at the end of the file.</returns>
    public int Read(long offset, Span<byte> into)
    {
        var count = (int)Math.Clamp(Length - offset, 0, into.Length);
        for (var at = 0; at < count;)
        {
            var part = PartAt(offset + at, count - at);
            part.Span.CopyTo(into[at..]);
            at += part.Length;
        }
        return count;
    }

    public byte[] ToArray(long offset, long length)
    {
        var bytes = new byte[length];
        Check.That(Read(offset, bytes) == length);
        return bytes;
    }

    /// <summary>Writes within the file. The caller must not change the bytes afterwards.</summary>
    public void Write(long offset, ReadOnlyMemory<byte> bytes)
    {
        Check.That(offset >= 0 && offset + bytes.Length <= Length);
        while (!bytes.IsEmpty)
        {
            var (number, within) = Math.DivRem(offset, SectorBytes);
            var sectorBytes = (int)Math.Min(SectorBytes, Length - (offset - within));
            var part = bytes[..Math.Min(bytes.Length, sectorBytes - (int)within)];
            if (part.Length == sectorBytes)
            {
                _sectors[number] = part;
            }
            else
            {
                var sector = ToArray(offset - within, sectorBytes);
                part.CopyTo(sector.AsMemory((int)within));
                _sectors[number] = sector;
            }
            offset += part.Length;
            bytes = bytes[part.Length..];
        }
    }

    /// <summary>Makes a range equal to the same range of another image.</summary>
    public void CopyFrom(FileImage other, long offset, int length)
    {
        for (var end = offset + length; offset < end;)
        {
            var part = other.PartAt(offset, (int)(end - offset));
            Write(offset, part);
            offset += part.Length;
        }
    }

    /// <summary>The bytes from an offset to the end of its sector, but at most <paramref name="bytesMax"/>.</summary>
    private ReadOnlyMemory<byte> PartAt(long offset, int bytesMax)
    {
        var (number, within) = Math.DivRem(offset, SectorBytes);
        var sector = _sectors[number].IsEmpty ? Zeros : _sectors[number];
        return sector.Slice((int)within, Math.Min(bytesMax, SectorBytes - (int)within));
    }
}
