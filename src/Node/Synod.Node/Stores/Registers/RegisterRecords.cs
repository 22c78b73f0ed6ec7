using Synod.Contracts.Messages;
using Synod.Node.Backup;
using Synod.Paxos;
using Synod.Registers;

namespace Synod.Node.Stores.Registers;

/// <summary>Collects registers in the records of a backup, and reads them from there.</summary>
/// <param name="archive">The backup.</param>
/// <param name="writesSums">Whether each register gets checksums of its own.</param>
internal sealed class RegisterRecords(ArchiveWriter archive, bool writesSums = false)
{
    /// <summary>Several registers.</summary>
    public const RecordKind Several = (RecordKind)7;

    /// <summary>Keys whose earlier registers do not count. Later records can have them again.</summary>
    public const RecordKind Replaced = (RecordKind)10;

    /// <summary>The highest round of the registers.</summary>
    public const RecordKind Round = (RecordKind)8;

    /// <summary>
    /// The checksums of each register in one record. They follow the round, because earlier releases pass over records
    /// only there.
    /// </summary>
    public const RecordKind Sums = (RecordKind)12;

    private readonly ByteWriter _record = new(ArchiveWriter.RecordBytes);
    private readonly ByteWriter _sumsOfRecord = new();
    private readonly List<byte[]> _sums = [];

    public long Count { get; private set; }

    /// <summary>Passes on the registers of the present record.</summary>
    public static void Read(ArchiveReader archive, Action<SavedRegister> take)
    {
        var reader = new ByteReader(archive.Record);
        while (!reader.IsAtEnd)
        {
            var register = SavedRegister.Read(ref reader);
            archive.Require(!reader.IsBad);
            take(register);
        }
    }

    /// <summary>Passes on the keys whose registers the present record replaces.</summary>
    public static void ReadReplaced(ArchiveReader archive, Action<ReadOnlyMemory<byte>> take)
    {
        var reader = new ByteReader(archive.Record);
        while (!reader.IsAtEnd)
        {
            var key = reader.Bytes();
            archive.Require(!reader.IsBad);
            take(key);
        }
    }

    /// <summary>Discards what was added for these keys.</summary>
    public async Task ReplaceAsync(ReadOnlyMemory<byte>[] keys)
    {
        await FlushAsync();
        Array.ForEach(keys, key => _record.Bytes(key.Span));
        await archive.WriteAsync(Replaced, _record.Memory);
        _record.Clear();
    }

    /// <summary>Adds a register, unless it is empty.</summary>
    public Task AddAsync(ReadOnlyMemory<byte> key, RegisterView state, ulong date = 0)
    {
        if (state.Payload is { } payload)
        {
            var ticks = state.TimeToLive is { } remaining ? Math.Max(0, remaining.Ticks) : SavedRegister.NoTimeToLive;
            var register = new SavedRegister(key, payload, state.Version, ticks)
            {
                Date = state.TimeToLive is null ? 0 : date,
            };
            register.Write(_record);
            if (writesSums)
            {
                _sumsOfRecord.U32(register.KeySum);
                _sumsOfRecord.U32(register.WholeSum);
            }
            Count++;
        }
        return _record.Length >= ArchiveWriter.RecordBytes ? FlushAsync() : Task.CompletedTask;
    }

    /// <summary>
    /// Writes the rest, and the highest round. Deleted registers can have had versions up to that round.
    /// </summary>
    public async Task FinishAsync(RegisterNode node)
    {
        await FlushAsync();
        _record.U64(node.HighestRound);
        await archive.WriteAsync(Round, _record.Memory);
        foreach (var sums in _sums)
        {
            await archive.WriteAsync(Sums, sums);
        }
    }

    /// <summary>Reads the highest round, and returns the one with which the restored files begin.</summary>
    public static ulong ReadRound(ArchiveReader archive, long? bump, Epoch epoch)
    {
        var reader = new ByteReader(archive.Record);
        var round = reader.U64();
        archive.Require(archive.Kind == Round && !reader.IsBad && round <= Ballot.RoundMax / 2);
        return round + SkippedRounds.For(bump, epoch, round);
    }

    private async Task FlushAsync()
    {
        await archive.WriteAsync(Several, _record.Memory);
        _record.Clear();
        if (writesSums)
        {
            _sums.Add(_sumsOfRecord.Span.ToArray());
            _sumsOfRecord.Clear();
        }
    }
}
