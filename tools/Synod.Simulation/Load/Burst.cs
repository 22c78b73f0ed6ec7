using Synod.KeyValue.Commands;
using Synod.Simulation.Clients;
using Synod.Simulation.Nodes;
using Synod.Simulation.Time;

namespace Synod.Simulation.Load;

/// <summary>
/// Many writes that arrive at one node at once. No client waits for an answer. Only the key-value store gets them.
/// </summary>
internal static class Burst
{
    private const ulong FirstValue = 1UL << 41;

    private static readonly byte[] Key = "z"u8.ToArray();

    public static void Send(Life life, int writes, Chance chance)
    {
        for (var i = 0; i < writes && life.KeyValue is not null; i++)
        {
            var value = ClientWrite.BytesOf(FirstValue + (chance.Next() >> 32));
            life.Node!.Submit(new UnaskedWrite(
                SideClient.Encode(writer => writer.Put(new PutOperation { Key = Key, Value = value }))));
        }
    }
}
