using Synod.Contracts;
using Synod.Engine.Log;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Snapshots;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue;

/// <content>What the engine needs to know of the values in files.</content>
public sealed partial class OrderedStore : IFiledStateMachine, IValueFileUser
{
    /// <summary>A snapshot is about as large as the store's memory. This limits its share of all writes.</summary>
    private const int FiledPerMemory = 3;

    bool IFiledStateMachine.WantsFiles => _values is not null;

    ValueFiles? IFiledStateMachine.Files => Files;

    bool IFiledStateMachine.HasFiledValues => HasFiledValues;

    bool IFiledStateMachine.NeedsValueFormat => NeedsValueFormat;

    long IFiledStateMachine.BytesFiledSinceSnapshot => _space.Values.BytesFiledSinceSnapshot;

    long IFiledStateMachine.SnapshotAfterBytes => Math.Max(_values!.SnapshotBytesMin, FiledPerMemory * Size.UsedBytes);

    internal ValueFiles? Files => _space.Values.Files;

    internal bool HasFiledValues => _space.Values.Uses.Count > 0;

    internal bool NeedsValueFormat => HasFiledValues || _space.Bytes.LongestBytes >= RecordOutbox.LongCommandBytesMin;

    /// <summary>Creates an empty store that moves values to files once it has got them.</summary>
    internal static OrderedStore WithFiles(ValueOptions options, ValueFiles? files = null)
    {
        var store = new OrderedStore(new KeySpace(), options);
        if (files is not null)
        {
            store._space.Values.Use(files, options);
        }

        return store;
    }

    void IFiledStateMachine.Use(ValueFiles files) => _space.Values.Use(files, _values!);

    void IFiledStateMachine.SnapshotBegun() => _space.Values.BytesFiledSinceSnapshot = 0;

    IFiledCursor IFiledStateMachine.OpenLocalSnapshot() => new LocalCursor(_space);

    ReadOnlySpan<byte> IFiledStateMachine.Find(ValueName name) =>
        VersionOf(name) is var number and not 0 ? _space.Values.Of(in _space.Versions[number]) : default;

    bool IFiledStateMachine.Needs(DamagedValue value) => VersionOf(value) != 0;

    void IFiledStateMachine.Restore(DamagedValue value, byte[] bytes)
    {
        if (VersionOf(value) is var number and not 0)
        {
            _space.Values.MoveToMemory(number, bytes);
        }
    }

    void IValueFileUser.ReleaseFiles() => _space.Values.ReleaseFiles();

    /// <summary>Does a bounded amount of work on the files.</summary>
    /// <returns>When the next turn is due.</returns>
    internal Instant TurnFiles(Instant now) => _space.Values.Turn(now, CanReclaim);

    /// <summary>The revision that has replaced a value: 0 while its key has it; null once it is reclaimed.</summary>
    internal long? EndOf(DamagedValue value)
    {
        if (VersionOf(value) is not (not 0 and var damaged))
        {
            return null;
        }

        var key = value.Name.Key.Span;
        if (_space.FindNow(key) == damaged)
        {
            return 0;
        }

        var (last, end) = (value.Name.Revision, _space.Revision);
        while (end - last > 1)
        {
            var middle = last + ((end - last) / 2);
            (last, end) = _space.Find(key, middle) == damaged ? (middle, end) : (last, middle);
        }

        return end;
    }

    /// <summary>The lease of a key that exists.</summary>
    internal long LeaseOf(ReadOnlySpan<byte> key) => KeyOf(_space.FindNow(key), withoutValue: true).Lease;

    /// <summary>The version whose value is still at the damaged place, or 0.</summary>
    private uint VersionOf(DamagedValue value) =>
        VersionOf(value.Name) is var number and not 0 && _space.Versions[number].IsInFile
        && _space.Values.PlaceOf(in _space.Versions[number]) == value.Place ? number : 0;

    /// <summary>The version with this value, or 0. A compacted one counts until it is reclaimed.</summary>
    private uint VersionOf(ValueName name)
    {
        var number = _space.Find(name.Key.Span, name.Revision);
        if (number == 0)
        {
            return 0;
        }

        ref var record = ref _space.Versions[number];
        var values = _space.Values;
        return record.ModRevision == name.Revision && values.LengthOf(in record) == name.Length
            && name.Checksum == (record.IsInFile ? values.PlaceOf(in record).Checksum : Crc32C.Of(values.Of(in record)))
            ? number : 0;
    }
}
