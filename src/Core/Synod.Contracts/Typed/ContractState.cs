using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>
/// A replicated state whose rows are plain data: Synod stores their automatic properties, and runs no constructor,
/// initializer or calculation of theirs. The cluster records each version of the tables, and refuses a version that
/// changes them without a <see cref="RowUpgrade"/>.
/// </summary>
public abstract class ContractState : TypedStateMachine
{
    /// <inheritdoc cref="TypedStateMachine(JsonSerializerContext)"/>
    protected ContractState(JsonSerializerContext json)
        : base(json, hasContract: true)
    {
    }
}
