using Synod.Contracts.Messages;
using Synod.Hosting.Limits;
using Synod.Node.Stores.Registers.Relay;

namespace Synod.Api.Redis.Members;

/// <summary>The first byte of a message. The numbers are part of the wire format and are never reused.</summary>
internal enum MemberMessage : byte
{
    Publish = 1,
    CountSubscribers = 2,
    ListChannels = 3,
    KeepScript = 4,
    FindScript = 5,
    ClearScripts = 6,
    KeepCursor = 7,
    FindCursor = 8,
    KeepMasterNames = 9,
    CheckChannel = 10,
}

/// <summary>Computes the answer to a message from its fields. It must accept any bytes in them.</summary>
internal delegate ReadOnlyMemory<byte> MessageHandler(IReadOnlyList<ReadOnlyMemory<byte>> fields);

/// <summary>The messages between the Redis APIs of all members. A message is its kind and a list of fields.</summary>
/// <param name="relay">Carries them.</param>
/// <param name="requests">Counts the messages that wait for answers.</param>
internal sealed class MemberMessages(IMemberRelay relay, ByteBudget requests) : IRelayReceiver
{
    /// <summary>The budget never refuses shorter messages, so that long ones cannot lock them out.</summary>
    private const int SmallBytes = 4096;

    private readonly Dictionary<MemberMessage, MessageHandler> _handlers = [];

    public event Action? HasMissed;

    /// <summary>Gets the view before the change.</summary>
    public event Action<RelayView>? HaveChanged;

    public RelayView View => relay.View;

    public bool TakesClients => relay.TakesClients;

    public static ReadOnlyMemory<byte> Join(IReadOnlyCollection<ReadOnlyMemory<byte>> fields, MemberMessage? kind =
        null)
    {
        var writer = new ByteWriter(1 + fields.Sum(static field => sizeof(uint) + field.Length));
        if (kind is not null)
        {
            writer.U8((byte)kind);
        }
        foreach (var field in fields)
        {
            writer.Bytes(field.Span);
        }
        return writer.Memory;
    }

    /// <summary>Returns no fields if the bytes are malformed.</summary>
    public static List<ReadOnlyMemory<byte>> Split(ReadOnlyMemory<byte> bytes)
    {
        var fields = new List<ReadOnlyMemory<byte>>();
        var reader = new ByteReader(bytes);
        while (!reader.IsAtEnd)
        {
            fields.Add(reader.Bytes());
        }
        return reader.IsBad ? [] : fields;
    }

    /// <summary>Call it before the relay gets this object.</summary>
    public void Handle(MemberMessage kind, MessageHandler handler) => _handlers.Add(kind, handler);

    /// <summary>
    /// Messages leave in the order of the calls. One that is too long, or finds no memory, is not sent.
    /// </summary>
    public async Task<RelayResult> SendAsync(
        MemberMessage kind, params IReadOnlyCollection<ReadOnlyMemory<byte>> fields)
    {
        var message = Join(fields, kind);
        var counted = message.Length > SmallBytes ? message.Length : 0;
        if (message.Length > RelayLimits.MessageBytesMax || (counted > 0 && !requests.TryTake(counted)))
        {
            return new RelayResult(WasSent: false, HasMajority: false, []);
        }
        try
        {
            return await relay.SendAsync(message, isTracked: kind == MemberMessage.Publish).ConfigureAwait(false);
        }
        finally
        {
            requests.Return(counted);
        }
    }

    /// <summary>A kind of a later version gets an empty answer.</summary>
    public ReadOnlyMemory<byte> Receive(ReadOnlyMemory<byte> message) =>
        !message.IsEmpty && _handlers.TryGetValue((MemberMessage)message.Span[0], out var handler)
            ? handler(Split(message[1..])) : default;

    public void Missed() => HasMissed?.Invoke();

    public void MembersChanged(RelayView before) => HaveChanged?.Invoke(before);
}
