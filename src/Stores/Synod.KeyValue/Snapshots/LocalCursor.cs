using Synod.Contracts.Messages;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Versions;
using Synod.Storage.Values;

namespace Synod.KeyValue.Snapshots;

/// <summary>A <see cref="StoreCursor"/> that writes only the length of a value that is in a file.</summary>
internal sealed class LocalCursor : IFiledCursor
{
    private readonly StoreCursor _store;
    private readonly uint[] _numbers; // In ascending order.
    private readonly List<OmittedValue> _omitted = [];

    public LocalCursor(KeySpace space)
    {
        Files = [.. space.Values.Uses.Select(static use => use.File)];
        _numbers = [.. Files.Select(static file => file.Number)];
        _store = new StoreCursor(space, this);
    }

    public IReadOnlyList<ValueFile> Files { get; }

    public IReadOnlyList<OmittedValue> Omitted => _omitted;

    /// <summary>The bytes of <see cref="Omitted"/>.</summary>
    public long OmittedBytes { get; private set; }

    public long Written => _store.Written;

    public bool WriteSlice(ByteWriter into, int bytesMax)
    {
        _omitted.Clear();
        OmittedBytes = 0;
        return _store.WriteSlice(into, bytesMax);
    }

    /// <returns>False if the file is newer than the cursor. Only the listed files are kept for the snapshot.</returns>
    public bool TryOmit(ByteWriter slice, in ValuePlace place)
    {
        if (Array.BinarySearch(_numbers, place.File) < 0)
        {
            return false;
        }

        slice.U32((uint)place.Length);
        _omitted.Add(new OmittedValue(slice.Length, place));
        OmittedBytes += place.Length;
        return true;
    }

    public void Close() => _store.Close();
}
