using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Synod.Contracts.Typed;

/// <summary>
/// The JSON that identifies a command of a <see cref="ContractState"/> for its request id. It omits what the
/// application's context omits, so that a repetition is also recognized during the move to the contract.
/// </summary>
internal sealed class CommandIdentity(JsonSerializerOptions declared, IJsonTypeInfoResolver types)
{
    private readonly JsonSerializerOptions _options =
        Frozen(new(declared) { TypeInfoResolver = types.WithAddedModifier(KeepOmissions) });

    public byte[] Of(object command) =>
        JsonSerializer.SerializeToUtf8Bytes(command, _options.GetTypeInfo(command.GetType()));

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
