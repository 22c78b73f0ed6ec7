using System.Text;
using Synod.Blobs.Chunks;
using Synod.Contracts.Messages;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;

namespace Synod.Blobs.Metadata;

/// <summary>Encodes a request to the registers for a voter, and the voter's answer.</summary>
internal static class RelayPacket
{
    private const int TicketAt = 1;
    private const int HeadBytes = TicketAt + sizeof(ulong);
    private const byte Succeeded = byte.MaxValue;

    private enum Kind : byte
    {
        Read = 1,
        Change = 2,
        ChangeAboveLimit = 3,
        Scan = 4,
    }

    public static ulong TicketOf(ReadOnlyMemory<byte> packet) => new ByteReader(packet[TicketAt..]).U64();

    public static ReadOnlyMemory<byte> Write(ulong ticket, RegisterRequest request)
    {
        var (kind, key, data, count) = request switch
        {
            ChangeRequest each =>
                (each.IgnoresMemoryLimit ? Kind.ChangeAboveLimit : Kind.Change, each.Key, each.Change, 0),
            ScanRequest each => (Kind.Scan, each.Prefix, each.From, each.CountMax),
            _ => (Kind.Read, ((ReadRequest)request).Key, default(ReadOnlyMemory<byte>), 0),
        };
        var w = Begin(MemberMessage.Request, ticket, (byte)kind);
        w.Bytes(key.Span);
        w.Bytes(data.Span);
        w.U8((byte)count);
        if (request is ScanRequest { Shortcut: MarkedKeys })
        {
            w.U8(1);
        }
        return w.Memory;
    }

    /// <summary>Returns a request that passes the packet of its answer to an action; null if it is malformed.</summary>
    public static RegisterRequest? ReadRequest(ReadOnlyMemory<byte> packet, Action<ReadOnlyMemory<byte>> send)
    {
        var r = new ByteReader(packet);
        r.Skip(TicketAt);
        var (answer, kind, key, data, count) = (new Answer(r.U64(), send), (Kind)r.U8(), r.Bytes(), r.Bytes(), r.U8());
        var shortcut = !r.IsAtEnd && r.Flag() ? new MarkedKeys() : null;
        return r.IsBad ? null : kind switch
        {
            Kind.Read => new Read(key, answer),
            Kind.Change or Kind.ChangeAboveLimit when RegisterKeys.IsWellFormed(Encoding.UTF8.GetString(key.Span)) =>
                new Change(key, data, answer) { IgnoresMemoryLimit = kind == Kind.ChangeAboveLimit },
            Kind.Scan when count > 0 => new Scan(key, data, count, answer) { Shortcut = shortcut },
            _ => null,
        };
    }

    /// <summary>Completes a request with its result and returns null. Otherwise the caller gets the failure.</summary>
    public static RegisterFailure? Complete(RegisterRequest request, ReadOnlyMemory<byte> answer)
    {
        var r = new ByteReader(answer);
        r.Skip(HeadBytes);
        if (r.U8() is not Succeeded and var code)
        {
            return r.IsBad || !Enum.IsDefined((RegisterFailure)code) ? RegisterFailure.Unknown : (RegisterFailure)code;
        }
        var (version, value) = (r.U64(), r.Flag() ? r.Bytes() : default(ReadOnlyMemory<byte>?));
        List<ReadOnlyMemory<byte>> keys = [];
        while (!r.IsAtEnd)
        {
            keys.Add(r.Bytes());
        }
        if (r.IsBad)
        {
            return RegisterFailure.Unknown;
        }
        (request as ReadRequest)?.Done(new RegisterView(value, version, 0, null));
        (request as ChangeRequest)?.Done(value.GetValueOrDefault());
        (request as ScanRequest)?.Done(keys, value);
        return null;
    }

    private static ByteWriter Begin(MemberMessage message, ulong ticket, byte code)
    {
        var w = new ByteWriter(256);
        w.U8((byte)message);
        w.U64(ticket);
        w.U8(code);
        return w;
    }

    private readonly record struct Answer(ulong Ticket, Action<ReadOnlyMemory<byte>> Send)
    {
        public void Fail(RegisterFailure failure) => Send(Begin(MemberMessage.Result, Ticket, (byte)failure).Memory);

        public void Succeed(ulong version, ReadOnlyMemory<byte>? value, IReadOnlyList<ReadOnlyMemory<byte>> keys)
        {
            var w = Begin(MemberMessage.Result, Ticket, Succeeded);
            w.U64(version);
            w.U8(value is null ? (byte)0 : (byte)1);
            foreach (var bytes in value is { } first ? keys.Prepend(first) : keys)
            {
                w.Bytes(bytes.Span);
            }
            Send(w.Memory);
        }
    }

    private sealed class Read(ReadOnlyMemory<byte> key, Answer answer) : ReadRequest(key)
    {
        public override void Done(in RegisterView state) => answer.Succeed(state.Version, state.Payload, []);

        public override void Fail(RegisterFailure failure) => answer.Fail(failure);
    }

    private sealed class Change(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> change, Answer answer)
        : ChangeRequest(key, change)
    {
        public override void Done(ReadOnlyMemory<byte> outcome) => answer.Succeed(0, outcome, []);

        public override void Fail(RegisterFailure failure) => answer.Fail(failure);
    }

    private sealed class Scan(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from, int count, Answer answer)
        : ScanRequest(prefix, from, count)
    {
        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            answer.Succeed(0, next, keys);

        public override void Fail(RegisterFailure failure) => answer.Fail(failure);
    }
}
