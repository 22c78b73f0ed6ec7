using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>
/// Decides before the first lock whether the intents of a transaction have room. A full store keeps a reserve for them.
/// Otherwise it could not delete several keys at one moment.
/// </summary>
internal sealed class IntentReserve(RegisterAcceptor acceptor)
{
    /// <summary>Half of what remains of a journal's segment at first. The rest is for deletions of one key.</summary>
    private const long DiskReserveBytes = 16 << 20;

    /// <summary>An intent and the outcome of its lock, without the key of the primary.</summary>
    private const int IntentBytes = 96;

    /// <summary>The memory of the intents of this node's running transactions.</summary>
    private long _takenBytes;

    /// <summary>The bytes of the journal when the disk became full; null while it has space.</summary>
    private long? _fullAtBytes;

    /// <summary>The bytes of the journal when the admitted transactions have written their intents.</summary>
    private long _promisedBytes;

    public void SetDiskFull(bool isFull)
    {
        _fullAtBytes = isFull ? acceptor.JournalBytes : null;
        _promisedBytes = 0;
    }

    /// <summary>Takes the room for one attempt. Returns null, or why there is none.</summary>
    public RegisterFailure? TryTake(TransactionRequest request, RegisterMemory memory)
    {
        var bytes = BytesOf(request);
        if (!memory.HasRoomForIntents(_takenBytes + bytes))
        {
            return memory.HasRoomForIntents(bytes) ? RegisterFailure.TooManyRequests : RegisterFailure.NoMemory;
        }
        if (_fullAtBytes is { } fullAt)
        {
            // A lock writes the whole value again.
            var promised = Math.Max(_promisedBytes, acceptor.JournalBytes) + bytes + (2 * request.KeyBytes)
                + request.Keys.Sum(key => (long)acceptor.LengthOf(key.Span));
            if (promised - fullAt > DiskReserveBytes)
            {
                return RegisterFailure.NoSpace;
            }
            _promisedBytes = promised;
        }
        _takenBytes += bytes;
        return null;
    }

    public void Return(TransactionRequest request) => _takenBytes -= BytesOf(request);

    /// <summary>Each intent names the primary, and the commit record names all keys.</summary>
    private static long BytesOf(TransactionRequest request) =>
        request.KeyBytes + ((long)request.Keys.Count * (IntentBytes + request.Keys[request.Order[0]].Length));
}
