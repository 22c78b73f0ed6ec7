using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Synod.TypedState.Contract;

namespace Synod.TypedState.RequestIds;

/// <summary>
/// The JSON that identifies a command for its request id. It omits what the application's context omits, because
/// stored checksums depend on that.
/// </summary>
internal sealed class CommandIdentity(JsonSerializerOptions declared, IJsonTypeInfoResolver types)
{
    private readonly JsonSerializerOptions _options =
        Frozen(new(declared) { TypeInfoResolver = types.WithAddedModifier(KeepOmissions) });

    private readonly JsonSerializerOptions _withCalculations = Frozen(new(declared) { TypeInfoResolver = types });

    public byte[] Of(object command) =>
        JsonSerializer.SerializeToUtf8Bytes(command, _options.GetTypeInfo(command.GetType()));

    /// <summary>Up to format 7, the JSON also had the calculated properties. Null if one of them fails.</summary>
    public byte[]? InFormat7(object command)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(command, _withCalculations.GetTypeInfo(command.GetType()));
        }
#pragma warning disable CA1031 // A calculation can throw anything. The caller then reports a command that may differ.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    private static JsonSerializerOptions Frozen(JsonSerializerOptions options)
    {
        options.MakeReadOnly(); // Otherwise they would create a contract at each call.
        return options;
    }

    private static void KeepOmissions(JsonTypeInfo contract)
    {
        var conditions = contract.Properties.Where(static each => each.ShouldSerialize is not null)
            .Select(static each => (each, each.ShouldSerialize)).ToList();
        PlainData.Adjust(contract);
        foreach (var (property, condition) in conditions)
        {
            property.ShouldSerialize = condition;
        }
    }
}
