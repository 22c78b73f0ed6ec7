using Synod.Engine.Snapshots;
using Synod.KeyValue.Snapshots;
using Synod.KeyValue.Values;
using Synod.KeyValue.Versions;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.KeyValue;

/// <content>What the engine needs to know of the values in files.</content>
internal sealed partial class OrderedStore : IFiledStateMachine, IValueFileUser
{
    /// <summary>A snapshot is about as large as the store's memory. This limits its share of all writes.</summary>
    private const int FiledPerMemory = 3;

    bool IFiledStateMachine.WantsFiles => _values is not null;

    ValueFiles? IFiledStateMachine.Files => Files;

    bool IFiledStateMachine.HasFiledValues => HasFiledValues;

    long IFiledStateMachine.BytesFiledSinceSnapshot => _space.Values.BytesFiledSinceSnapshot;

    long IFiledStateMachine.SnapshotAfterBytes => Math.Max(_values!.SnapshotBytesMin, FiledPerMemory * Size.UsedBytes);

    IReadOnlyCollection<DamagedValue> IFiledStateMachine.Lost => _space.Values.Lost;

    /// <summary>At least the number of damaged and lost values.</summary>
    internal int MissingValues => _space.Values.Lost.Count + (Files?.Damaged.Count ?? 0);

    internal ValueFiles? Files => _space.Values.Files;

    internal bool HasFiledValues => _space.Values.Uses.Count > 0;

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

    ReadOnlySpan<byte> IFiledStateMachine.Find(ValueName name) => Find(name);

    bool IFiledStateMachine.Needs(DamagedValue value) => VersionOf(value) != 0;

    void IFiledStateMachine.Restore(DamagedValue value, byte[] bytes)
    {
        if (VersionOf(value) is var number and not 0)
        {
            _space.Values.MoveToMemory(number, bytes);
        }
    }

    bool IFiledStateMachine.TryGiveUp(DamagedValue value)
    {
        if (Access.IsBehindGate && VersionOf(value) is var number and not 0)
        {
            _space.Values.SetLost(number, value.Name.Length, value.Name.Checksum);
        }

        return Access.IsBehindGate;
    }

    void IValueFileUser.ReleaseFiles() => _space.Values.ReleaseFiles();

    /// <summary>Does a bounded amount of work on the files.</summary>
    /// <returns>When the next turn is due.</returns>
    internal Instant TurnFiles(Instant now) => _space.Values.Turn(now, CanReclaim);

    /// <inheritdoc cref="IFiledStateMachine.Find"/>
    internal ReadOnlySpan<byte> Find(ValueName name) =>
        VersionOf(name) is var number and not 0 ? _space.Values.Of(in _space.Versions[number]) : default;

    /// <summary>The keys whose present value is lost, or damaged and overdue.</summary>
    internal IEnumerable<ValueName> KeysWithoutValue() => _space.Values.Lost
        .Concat(Files?.Damaged.Where(static value => value.IsOverdue) ?? [])
        .Where(value => VersionOf(value) is var number and not 0 && _space.FindNow(value.Name.Key.Span) == number)
        .Select(static value => value.Name);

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
