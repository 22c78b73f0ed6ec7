namespace Synod.Api.ZooKeeper.Tests.Differential;

/// <summary>
/// Several clients of one server. It turns their replies and events into text, in which zxids and session ids are the
/// numbers of the steps that have made them.
/// </summary>
internal sealed class ComparedServer(int port) : IDisposable
{
    public const int Clients = 3;

    private readonly RawClient?[] _clients = new RawClient?[Clients];
    private readonly Dictionary<long, int> _stepOfZxid = new() { [0] = 0 };
    private readonly Dictionary<long, int> _stepOfSession = new() { [0] = 0 };

    /// <summary>By step, the last zxid after it.</summary>
    public List<long> Zxids { get; } = [0];

    public async Task<(string Text, Reply? Reply)> RunAsync(int number, Call call)
    {
        var step = Zxids.Count;
        if (_clients[number] is null)
        {
            _stepOfSession[(_clients[number] = await RawClient.OpenAsync(port)).Session] = step;
        }
        var client = _clients[number]!;
        var reply = await client.CallAsync(call);
        var zxid = call.Op.IsWrite() ? reply.Zxid : Zxids[^1];
        Assert.True(!call.Op.IsWrite() || _stepOfZxid.TryAdd(zxid, step), $"{call} has no zxid of its own");
        Zxids.Add(zxid);
        var text = $"{reply.Error} {(reply.Error == ErrorCode.Ok ? Describe(call.Op, reply.Body) : "")}";
        if (call.Op == OpCode.CloseSession || reply.Error is ErrorCode.AuthFailed or ErrorCode.Unimplemented)
        {
            Assert.Null(await client.ReceiveAsync());
            client.Dispose();
            _clients[number] = null;
        }
        foreach (var each in _clients)
        {
            var events = each is null ? []
                : each == client || !call.Op.IsWrite() ? each.TakeEvents() : await each.EventsAsync();
            // ZooKeeper has the ephemerals of a session in a hash table.
            events = call.Op == OpCode.CloseSession ? [.. events.Order(StringComparer.Ordinal)] : events;
            text += $"\n[{string.Join(", ", events)}]";
        }
        return (text, reply);
    }

    public void Dispose() => Array.ForEach(_clients, static client => client?.Dispose());

    private string Describe(OpCode op, byte[] body)
    {
        var reader = new JuteReader(body);
        var text = Describe(op, ref reader);
        return $"{text} {reader.IsBad} {Convert.ToHexString(reader.Rest)}";
    }

    private string Describe(OpCode op, ref JuteReader reader)
    {
        switch (op)
        {
            case OpCode.Multi or OpCode.MultiRead:
                var text = "";
                for (var isEnd = false; !isEnd && !reader.IsBad;)
                {
                    (var part, isEnd, var error) = ((OpCode)reader.Int(), reader.Bool(), reader.Int());
                    text += $"({part} {error} {(isEnd ? "" : Describe(part, ref reader))})";
                }
                return text;
            case OpCode.Error:
                return $"{reader.Int()}";
            case OpCode.Create:
                return Bytes(ref reader);
            case OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl or OpCode.GetData:
                return Bytes(ref reader) + Describe(ref reader);
            case OpCode.Exists or OpCode.SetData or OpCode.SetAcl:
                return Describe(ref reader);
            case OpCode.GetChildren or OpCode.GetEphemerals or OpCode.GetChildren2:
                return string.Join(',', Reply.ReadNames(ref reader))
                    + (op == OpCode.GetChildren2 ? Describe(ref reader) : "");
            case OpCode.GetAcl or OpCode.WhoAmI:
                List<string> entries = [];
                for (var count = reader.Count(); count > 0; count--)
                {
                    entries.Add($"{(op == OpCode.GetAcl ? reader.Int() : 0)}:{Bytes(ref reader)}:{Bytes(ref reader)}");
                }
                // ZooKeeper has the identities of a connection in a hash table.
                return string.Join(',', entries.Order(StringComparer.Ordinal))
                    + (op == OpCode.GetAcl ? Describe(ref reader) : "");
            default:
                return "";
        }
    }

    private static string Bytes(ref JuteReader reader) =>
        reader.ArrayOrNull() is { } bytes ? $"'{System.Text.Encoding.UTF8.GetString(bytes)}'" : "null";

    private string Describe(ref JuteReader reader)
    {
        var stat = Stat.Read(ref reader);
        return (stat with
        {
            Czxid = _stepOfZxid[stat.Czxid],
            Mzxid = _stepOfZxid[stat.Mzxid],
            Pzxid = _stepOfZxid[stat.Pzxid],
            Owner = _stepOfSession[stat.Owner],
            Ctime = Math.Sign(stat.Ctime),
            Mtime = Math.Sign(stat.Mtime),
        }).ToString();
    }
}
