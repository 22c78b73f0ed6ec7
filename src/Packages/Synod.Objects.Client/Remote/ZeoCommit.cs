using MessagePack;
using Synod.Objects.Client.Channels;

namespace Synod.Objects.Client.Remote;

/// <summary>Commits a transaction on a connection that has no other one.</summary>
/// <param name="connection">The connection.</param>
/// <param name="changes">What the transaction does.</param>
/// <param name="id">Identifies the transaction in the history of its objects.</param>
internal sealed class ZeoCommit(ZeoConnection connection, Changes changes, string id)
{
    /// <summary>The name of the id in the description of the transaction.</summary>
    public const string IdName = "synod-id";

    /// <summary>The servers tell the transactions of a connection apart by numbers. There is only one.</summary>
    private const int Number = 1;

    /// <summary>Whether the transaction may have been committed.</summary>
    public bool IsFinishing { get; private set; }

    /// <summary>Locks the objects, and checks that no other transaction has changed them.</summary>
    /// <exception cref="ConflictException">Another transaction has changed an object. This one has ended.</exception>
    public async Task VoteAsync(CancellationToken cancellationToken)
    {
        var frames = new ZeoFrames().Add(0, "tpc_begin", 6, (ref MessagePackWriter writer) =>
        {
            writer.WriteInt32(Number);
            writer.WriteBinary(ReadOnlySpan<byte>.Empty); // the user
            writer.WriteBinary(ReadOnlySpan<byte>.Empty); // the description
            writer.WriteMapHeader(1);
            writer.WriteString(IdName);
            writer.WriteString(id);
            writer.WriteNil();
            writer.WriteString(" ");
        });
        foreach (var write in changes.Writes)
        {
            frames.Add(0, "storea", 4, (ref MessagePackWriter writer) =>
            {
                writer.WriteNumber(write.Oid);
                writer.WriteNumber(write.Seen);
                writer.WriteBinary(write.Data.Span);
                writer.WriteInt32(Number);
            });
        }
        foreach (var read in changes.Reads)
        {
            frames.Add(0, "checkCurrentSerialInTransaction", 3, (ref MessagePackWriter writer) =>
            {
                writer.WriteNumber(read.Oid);
                writer.WriteNumber(read.Seen);
                writer.WriteInt32(Number);
            });
        }
        List<ulong> conflicts;
        try
        {
            conflicts = await CallAsync(frames, "vote", ReadConflicts, cancellationToken).ConfigureAwait(false);
        }
        catch (ServerErrorException e) when (e.IsConflict)
        {
            throw new ConflictException("Another transaction has changed an object that this one has read.");
        }
        if (conflicts.Count > 0)
        {
            await AbortAsync(cancellationToken).ConfigureAwait(false);
            throw new ConflictException("Another transaction has changed the same object.") { Oids = conflicts };
        }
    }

    /// <summary>Commits after the vote, and returns the number of the transaction.</summary>
    public Task<ulong> FinishAsync()
    {
        IsFinishing = true;
        return CallAsync(
            new(), "tpc_finish", static (ref MessagePackReader reader) => reader.ReadNumber(), CancellationToken.None);
    }

    /// <summary>Ends the transaction.</summary>
    public Task AbortAsync(CancellationToken cancellationToken) =>
        CallAsync(new(), "tpc_abort", static (ref MessagePackReader _) => true, cancellationToken);

    /// <summary>Reads the objects that others have changed. The server describes each with a map.</summary>
    private static List<ulong> ReadConflicts(ref MessagePackReader reader)
    {
        var oids = new List<ulong>();
        for (var conflicts = reader.ReadArrayHeader(); conflicts > 0; conflicts--)
        {
            for (var entries = reader.ReadMapHeader(); entries > 0; entries--)
            {
                if (reader.ReadString() == "oid")
                {
                    oids.Add(reader.ReadNumber());
                }
                else
                {
                    reader.Skip();
                }
            }
        }
        return oids;
    }

    private Task<T> CallAsync<T>(
        ZeoFrames before, string method, ResultReader<T> result, CancellationToken cancellationToken) =>
        connection.CallAsync(
            before, method, 1, static (ref MessagePackWriter writer) => writer.WriteInt32(Number), result,
            cancellationToken);
}
