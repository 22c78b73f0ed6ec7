using System.Buffers.Binary;
using MessagePack;

namespace Synod.Simulator.Growth.Suites;

/// <summary>The messages of ZEO on one connection.</summary>
internal sealed class ZeoClient(PipeClient connection)
{
    private const byte ErrorFlag = 2;

    public static byte[] IdOf(long number)
    {
        var id = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(id, number);
        return id;
    }

    public async Task RegisterAsync(string database)
    {
        await SendAsync(await ReceiveAsync()); // The client accepts the version of the server.
        await AskAsync("register", database, false);
    }

    public Task TellAsync(string method, params object?[] arguments) => CallAsync([0, true, method, arguments]);

    public async Task<object> AskAsync(string method, params object?[] arguments)
    {
        await CallAsync([1, false, method, arguments]);
        while (true)
        {
            var bytes = await ReceiveAsync();
            switch ((object[])MessagePackSerializer.Deserialize<object>(bytes))
            {
                case [_, ErrorFlag, ".reply", _]:
                    throw new InvalidOperationException($"{method}: {MessagePackSerializer.ConvertToJson(bytes)}");
                case [_, _, ".reply", var answer]:
                    return answer;
            }
        }
    }

    public void Close() => connection.Close();

    private Task CallAsync(object?[] message) => SendAsync(MessagePackSerializer.Serialize<object>(message));

    private Task SendAsync(byte[] message)
    {
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, message.Length);
        return connection.SendAsync([.. length, .. message]);
    }

    private async Task<byte[]> ReceiveAsync() =>
        await connection.ReceiveAsync(BinaryPrimitives.ReadInt32BigEndian(await connection.ReceiveAsync(sizeof(int))));
}
