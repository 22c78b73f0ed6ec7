using Synod.Contracts;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.Paxos;

namespace Synod.KeyValue.Reads;

/// <summary>
/// A view of a key in the store. The spans are in the store's memory and are valid until the call returns.
/// </summary>
internal readonly ref struct KeyValueView
{
    /// <summary>The value, or its place in <see cref="_files"/>.</summary>
    private readonly ReadOnlySpan<byte> _value;
    private readonly ValueTable? _files;

    internal KeyValueView(KeySpace space, in VersionRecord version, bool withoutValue = false)
    {
        Key = space.Bytes[version.Key];
        _value = withoutValue ? default : space.Bytes[version.Value];
        _files = version.IsInFile && !withoutValue ? space.Values : null;
        (ModRevision, CreateRevision, Version, Lease) = space.Versions.NumbersOf(in version);
    }

    /// <summary>The key.</summary>
    public ReadOnlySpan<byte> Key { get; }

    /// <summary>The value. It is empty in a read of keys only. A long value may be read from the disk.</summary>
    /// <exception cref="StateStorageException">Its file cannot be read.</exception>
    public ReadOnlySpan<byte> Value =>
        _files is null ? _value : _files.Read(ValueTable.PlaceIn(_value), Key, ModRevision);

    /// <summary>The length of <see cref="Value"/>. It needs no disk.</summary>
    public int ValueLength => _files is null ? _value.Length : ValueTable.PlaceIn(_value).Length;

    /// <summary>
    /// Copies the next piece of the value, without reading the rest. The last piece verifies all of them, so the
    /// receiver must not use a value before it is complete. The value may move between two pieces.
    /// </summary>
    /// <param name="offset">The length of the pieces before.</param>
    /// <param name="into">Receives the piece.</param>
    /// <param name="sum">The checksum of the pieces so far.</param>
    /// <exception cref="StateStorageException">The file cannot be read, or a piece was damaged.</exception>
    internal void CopyValue(int offset, scoped Span<byte> into, ref uint sum)
    {
        if (into.Length == ValueLength)
        {
            Value.CopyTo(into);
            return;
        }

        if (_files is null)
        {
            _value.Slice(offset, into.Length).CopyTo(into);
        }
        else if (ValueTable.PlaceIn(_value) is var place
            && (place.IsLost || !_files.Files!.TryReadPart(place, offset, into)))
        {
            Value.Slice(offset, into.Length).CopyTo(into); // It reports the damage, if that lasts.
        }

        sum = Crc32C.Of(into, offset == 0 ? 0 : sum);
        if (offset + into.Length == ValueLength
            && sum != (_files is null ? Crc32C.Of(_value) : ValueTable.PlaceIn(_value).Checksum))
        {
            _ = Value; // It reports the damage, if that lasts.
            throw new StateStorageException("a part of a value was read with wrong bytes", isTemporary: true);
        }
    }

    /// <summary>The revision at which the key was created.</summary>
    public long CreateRevision { get; }

    /// <summary>The revision of the last put.</summary>
    public long ModRevision { get; }

    /// <summary>The number of puts since the key was created.</summary>
    public long Version { get; }

    /// <summary>The lease, or 0.</summary>
    public long Lease { get; }

    /// <summary>The number of the version in the result of a range read; see <see cref="VersionHold"/>.</summary>
    internal uint Number { get; init; }
}

/// <summary>
/// Receives the results of a range read in order. Implement it as a struct, so that no memory is allocated per key.
/// </summary>
internal interface IKeyValueSink
{
    /// <summary>Receives the next key. The sink must not read the store during the call.</summary>
    void Take(in KeyValueView keyValue);
}

/// <summary>A copy of a key and its value.</summary>
internal sealed class StoredKeyValue
{
    /// <summary>Copies a view.</summary>
    public StoredKeyValue(in KeyValueView view)
    {
        Key = view.Key.ToArray();
        Value = view.Value.ToArray();
        CreateRevision = view.CreateRevision;
        ModRevision = view.ModRevision;
        Version = view.Version;
        Lease = view.Lease;
    }

    internal StoredKeyValue(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, long createRevision, long modRevision, long version,
        long lease)
    {
        Key = key;
        Value = value;
        CreateRevision = createRevision;
        ModRevision = modRevision;
        Version = version;
        Lease = lease;
    }

    /// <summary>The key.</summary>
    public ReadOnlyMemory<byte> Key { get; }

    /// <summary>The value.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>The revision at which the key was created.</summary>
    public long CreateRevision { get; }

    /// <summary>The revision of the last put.</summary>
    public long ModRevision { get; }

    /// <summary>The number of puts since the key was created.</summary>
    public long Version { get; }

    /// <summary>The lease, or 0.</summary>
    public long Lease { get; }
}
