using System.Globalization;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Transactions;

/// <summary>Executes the commands of a transaction on one register, if its watched version is still the same.</summary>
internal static class TransactionChange
{
    /// <summary>The name of the change. Its arguments: the key, the watched version or nothing, the commands.</summary>
    public static readonly byte[] Name = "exec"u8.ToArray();

    public static readonly KeyCommand[] All = [new("exec", -3, false, Execute) { IsInternal = true }];

    private static void Execute(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!arguments[2].IsEmpty
            && (!ulong.TryParse(arguments[2], CultureInfo.InvariantCulture, out var version)
                || version != register.Version))
        {
            reply.NullArray();
            return;
        }
        reply.Array(arguments.Count - 3);
        for (var i = 3; i < arguments.Count; i++)
        {
            if (Arguments.AreValid(arguments[i]))
            {
                RedisChanges.Execute(register, new Arguments(arguments[i]), reply);
            }
            else
            {
                reply.Error("ERR the command is malformed");
            }
        }
    }
}
