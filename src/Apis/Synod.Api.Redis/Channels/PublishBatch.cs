using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Channels;

/// <summary>The messages of one connection that follow each other. They leave in order and share round trips.</summary>
internal sealed class PublishBatch(Publisher publisher)
{
    private const int MessagesMax = 256;
    private const int BytesMax = 256 << 10;

    private readonly List<Task<RelayResult>> _sent = [];
    private int _bytes;

    public bool IsEmpty => _sent.Count == 0;

    /// <summary>Returns false if the command is no message, or must run alone.</summary>
    public bool TryAdd(Command command)
    {
        if (command.Arguments.Count != 3 || CommandTable.Find(command.Arguments[0])?.Publishes is not { } kind
            || _sent.Count == MessagesMax || _bytes + command.Bytes.Length > BytesMax
            || !publisher.HasMajority || publisher.IsBusy
            || new Publication(kind, command.Memory(1), command.Memory(2))
                is not { IsTooLong: false, NeedsCheck: false } message)
        {
            return false;
        }
        _sent.Add(publisher.SendAsync(message));
        _bytes += command.Bytes.Length;
        return true;
    }

    public async ValueTask EndAsync(ReplyWriter reply)
    {
        foreach (var sending in _sent)
        {
            Publisher.WriteCount(await sending.ConfigureAwait(false), reply);
        }
        _sent.Clear();
        _bytes = 0;
    }
}
