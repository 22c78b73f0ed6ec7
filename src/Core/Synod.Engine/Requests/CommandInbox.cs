using Synod.Contracts;

namespace Synod.Engine.Requests;

/// <summary>
/// The queue of commands from clients. It limits their number, and the bytes of all commands in progress on this node,
/// including those that have left the queue.
/// </summary>
internal sealed class CommandInbox(int countMax, long bytesMax, Action wake)
{
    private readonly Mailbox<CommandRequest> _queue = new(countMax, wake);
    private long _bytes;
    private long _bytesTaken;

    /// <summary>The number of waiting commands.</summary>
    public int Count => _queue.Count;

    /// <summary>
    /// The bytes of the commands that were taken from the queue and are still in progress. The core actor updates it.
    /// </summary>
    public long BytesTaken
    {
        get => Volatile.Read(ref _bytesTaken);
        set => Volatile.Write(ref _bytesTaken, value);
    }

    /// <summary>Adds a command. Returns false if there are too many commands, or too many bytes.</summary>
    public bool TryPost(CommandRequest request)
    {
        var bytes = request.Command.Length;
        if (Interlocked.Add(ref _bytes, bytes) - bytes + BytesTaken < bytesMax && _queue.TryPost(request))
        {
            return true;
        }
        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    /// <summary>Removes the oldest command. Returns false if there is none.</summary>
    public bool TryTake(out CommandRequest request)
    {
        if (!_queue.TryTake(out request))
        {
            return false;
        }
        Interlocked.Add(ref _bytes, -request.Command.Length);
        return true;
    }
}
