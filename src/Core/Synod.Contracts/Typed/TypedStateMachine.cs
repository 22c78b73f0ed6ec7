using System.Text.Json.Serialization;

namespace Synod.Contracts.Typed;

/// <summary>
/// Stops the build of a state without the contract. A mere change of its base class is not enough, so the error names
/// the steps.
/// </summary>
/// <param name="json">Knows the commands and the stored values.</param>
[Obsolete(
    "Derive the state from ContractState, and its rows from OpenRecord. Then stop all members, and start them with "
    + "the new version. An application that may not stop makes this change on Synod 0.5.0 first. See \"Move to the "
    + "contract\" in the manual.",
    error: true)]
public abstract class TypedStateMachine(JsonSerializerContext json) : ContractState(json);
