using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;

namespace Synod.Contracts.Typed;

/// <summary>Reads the instructions of a method. A native application has none.</summary>
internal static class MethodCode
{
    private static readonly ILookup<short, OpCode> s_codes = typeof(OpCodes).GetFields()
        .Select(static each => each.GetValue(null)).OfType<OpCode>().ToLookup(static code => code.Value);

    /// <summary>The fields and methods that a method uses, in the order of its instructions.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The trimmed body is the one that would run.")]
    public static List<MemberInfo> MembersIn(MethodBase method)
    {
        var ofType = method.DeclaringType?.GetGenericArguments();
        var ofMethod = method.IsGenericMethod ? method.GetGenericArguments() : null;
        List<MemberInfo> members = [];
        ReadOnlySpan<byte> rest = method.GetMethodBody()?.GetILAsByteArray();
        while (!rest.IsEmpty)
        {
            var value = rest[0] == OpCodes.Prefix1.Value ? BinaryPrimitives.ReadInt16BigEndian(rest) : rest[0];
            var code = s_codes[value].First();
            rest = rest[code.Size..];
            if (code.OperandType is OperandType.InlineField or OperandType.InlineMethod)
            {
                var token = BinaryPrimitives.ReadInt32LittleEndian(rest);
                members.Add(method.Module.ResolveMember(token, ofType, ofMethod)!);
            }
            rest = rest[SizeOf(code.OperandType, rest)..];
        }
        return members;
    }

    private static int SizeOf(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };
}
