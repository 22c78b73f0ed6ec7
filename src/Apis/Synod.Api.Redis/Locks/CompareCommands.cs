using System.Globalization;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Strings;

namespace Synod.Api.Redis.Locks;

/// <summary>
/// Synod's own commands that change a string only if it has the expected value or version. The version of a key grows
/// with each change, even after the key was deleted.
/// </summary>
internal static class CompareCommands
{
    public static CommandSpec[] All =>
    [
        new("cas", -4, false, CompareValue) { UsesVersion = true },
        new("casver", -4, false, CompareVersion) { UsesVersion = true },
        new("getver", 2, true, GetVersion) { UsesVersion = true },
    ];

    /// <summary>CAS key expected new [EX seconds | PX milliseconds | KEEPTTL]: answers 1 or 0.</summary>
    private static void CompareValue(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (register.Allows(ValueKind.String, reply))
        {
            Change(register, arguments, register.Exists && arguments[2].SequenceEqual(register.Value), reply,
                static (register, isChanged, reply) => reply.Integer(isChanged));
        }
    }

    /// <summary>
    /// CASVER key version new [EX seconds | PX milliseconds | KEEPTTL]: answers the new version, or null if the version
    /// is another one. Version 0 expects a key without content.
    /// </summary>
    private static void CompareVersion(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!ulong.TryParse(arguments[2], NumberStyles.None, CultureInfo.InvariantCulture, out var version))
        {
            reply.Error(Errors.NoInteger);
            return;
        }
        if (register.Allows(ValueKind.String, reply))
        {
            Change(register, arguments, version == (register.Exists ? register.CurrentVersion : 0), reply,
                static (register, isChanged, reply) =>
                {
                    if (isChanged)
                    {
                        reply.Integer((long)register.NextVersion);
                    }
                    else
                    {
                        reply.Null();
                    }
                });
        }
    }

    private static void Change(
        RegisterEdit register, Arguments arguments, bool isExpected, ReplyWriter reply,
        Action<RegisterEdit, bool, ReplyWriter> answer)
    {
        if (!SetOptions.TryRead(arguments, 4, out var options, out var error))
        {
            reply.Error(error);
            return;
        }
        if (options.OnlyIfAbsent || options.OnlyIfPresent || options.ReturnsOld)
        {
            reply.Error(Errors.Syntax);
            return;
        }
        if (isExpected)
        {
            StringCommands.Replace(register, arguments[3], options);
        }
        answer(register, isExpected, reply);
    }

    /// <summary>GETVER key: answers the version and the value, or null if the key does not exist.</summary>
    private static void GetVersion(RegisterEdit register, Arguments arguments, ReplyWriter reply)
    {
        if (!register.Exists)
        {
            reply.NullArray();
            return;
        }
        if (register.Allows(ValueKind.String, reply))
        {
            reply.Array(2);
            reply.Integer((long)register.CurrentVersion);
            reply.Bulk(register.Value);
        }
    }
}
