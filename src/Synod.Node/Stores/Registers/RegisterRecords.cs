using Synod.Contracts.Messages;
using Synod.Node.Backup;
using Synod.Paxos;
using Synod.Registers;
using Synod.Registers.Storage;
using RegisterView = Synod.Registers.RegisterView;

namespace Synod.Node.Stores.Registers;

/// <summary>Collects registers in the records of a backup, and reads them from there.</summary>
internal sealed class RegisterRecords(ArchiveWriter archive)
{
    /// <summary>Several registers.</summary>
    public const RecordKind Several = (RecordKind)7;

    /// <summary>Keys whose earlier registers do not count. Later records can have them again.</summary>
    public const RecordKind Replaced = (RecordKind)10;

    /// <summary>The highest round of the registers.</summary>
    public const RecordKind Round = (RecordKind)8;

    private const long NoTimeToLive = -1;

    private readonly ByteWriter _record = new(ArchiveWriter.RecordBytes);

    public long Count { get; private set; }

    /// <summary>Adds the registers of the present record to the files of a new member.</summary>
    public static void Read(
        ArchiveReader archive, RegisterFiles files, Action<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? inspect = null)
    {
        var reader = new ByteReader(archive.Record);
        while (!reader.IsAtEnd)
        {
            var (key, payload, version, ticks) = (reader.Bytes(), reader.Bytes(), reader.U64(), reader.I64());
            archive.Require(!reader.IsBad);
            inspect?.Invoke(key, payload);
            files.Add(
                key.Span, new RegisterView(payload, version, 0, ticks == NoTimeToLive ? null : new TimeSpan(ticks)));
        }
    }

    /// <summary>Deletes the registers that the present record replaces, together with their times to live.</summary>
    public static void ReadReplaced(ArchiveReader archive, RegisterFiles files)
    {
        var reader = new ByteReader(archive.Record);
        while (!reader.IsAtEnd)
        {
            var key = reader.Bytes();
            archive.Require(!reader.IsBad);
            files.Add(key.Span, default);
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
    public Task AddAsync(ReadOnlyMemory<byte> key, RegisterView state)
    {
        if (state.Payload is { } payload)
        {
            _record.Bytes(key.Span);
            _record.Bytes(payload.Span);
            _record.U64(state.Version);
            _record.I64(state.TimeToLive is { } remaining ? Math.Max(0, remaining.Ticks) : NoTimeToLive);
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
    }

    /// <summary>Reads the last record of the registers, and completes their files.</summary>
    public static void Finish(ArchiveReader archive, RegisterFiles files, long? bump, Epoch epoch)
    {
        var reader = new ByteReader(archive.Record);
        var round = reader.U64();
        archive.Require(archive.Kind == Round && !reader.IsBad && round <= Ballot.RoundMax / 2);
        files.Finish(round + SkippedRounds.For(bump, epoch, round));
    }

    private async Task FlushAsync()
    {
        await archive.WriteAsync(Several, _record.Memory);
        _record.Clear();
    }
}
