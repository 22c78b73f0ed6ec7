using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Snapshots;
using Synod.Storage.Values;

namespace Synod.Engine.Snapshots;

/// <summary>
/// The format of a snapshot that names values. <see cref="SnapshotChunkKind.ValueFiles"/> follows the header, slices
/// are <see cref="SnapshotChunkKind.LocalState"/>, and the end has <see cref="SnapshotFile.OmittedBytes"/> as a third
/// number. With the values put back, each slice is an ordinary one.
/// </summary>
internal static class LocalSnapshot
{
    public static void WriteFiles(ByteWriter into, IReadOnlyList<ValueFile> files)
    {
        foreach (var file in files)
        {
            into.U32(file.Number);
            into.U32((uint)file.Length);
            into.U32(file.Checksum);
        }
    }

    public static void WriteSlice(ByteWriter into, ReadOnlySpan<byte> slice, IReadOnlyList<OmittedValue> omitted)
    {
        into.U32((uint)omitted.Count);
        foreach (var (position, place) in omitted)
        {
            into.U32((uint)position);
            into.U32(place.File);
            into.U32((uint)place.Offset);
            into.U32((uint)place.Length);
            into.U32(place.Checksum);
        }

        slice.CopyTo(into.Take(slice.Length));
    }

    /// <summary>Returns the slice. It throws an <c>IOException</c> if the payload is malformed.</summary>
    public static ReadOnlyMemory<byte> ReadSlice(ReadOnlyMemory<byte> payload, List<OmittedValue> omitted)
    {
        var reader = new ByteReader(payload);
        omitted.Clear();
        for (var count = reader.U32(); count > 0 && !reader.IsBad; count--)
        {
            omitted.Add(new OmittedValue(
                (int)reader.U32(), new ValuePlace(reader.U32(), (int)reader.U32(), (int)reader.U32(), reader.U32())));
        }

        return reader.IsBad ? throw SnapshotChunkReader.Damaged("a slice is malformed") : payload[reader.Position..];
    }

    /// <summary>Tells the files what each snapshot of a directory names.</summary>
    /// <returns>The <see cref="SnapshotFile.OmittedBytes"/> of the snapshots that have them.</returns>
    public static SortedList<Slot, long> Survey(IDisk disk, ValueFiles files)
    {
        var omitted = new SortedList<Slot, long>();
        foreach (var name in disk.List())
        {
            if (!SnapshotName.TryParse(name, out var slot))
            {
                continue;
            }

            try
            {
                var chunks = new SnapshotChunkReader(disk, name);
                chunks.Next();
                if (chunks.Next() is ((byte)SnapshotChunkKind.ValueFiles, _, var list))
                {
                    files.Retention.Add(slot, ReadFiles(list, files));
                    var end = new byte[sizeof(long)];
                    disk.Read(name, disk.LengthOf(name) - end.Length, end);
                    omitted[slot] = new ByteReader(end).I64();
                }
            }
            catch (IOException e) when (!DiskErrors.IsOutOfDescriptors(e))
            {
                // The error may pass, and the snapshot may need any file. Recovery or the scrub reports the damage.
                files.Retention.Add(slot, files.Numbers);
            }
        }

        return omitted;
    }

    private static List<uint> ReadFiles(ReadOnlyMemory<byte> list, ValueFiles files)
    {
        List<uint> numbers = [];
        for (var reader = new ByteReader(list); !reader.IsAtEnd;)
        {
            var file = files.Enter(reader.U32());
            (file.Length, file.Checksum) = ((int)reader.U32(), reader.U32());
            numbers.Add(file.Number);
        }

        return numbers;
    }
}
