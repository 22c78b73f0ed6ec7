namespace Synod.Testing;

/// <summary>Lists this test in tests/checklist.md, under the headings with these numbers.</summary>
/// <remarks><c>SYNOD_APPROVE=1 dotnet test tests/Synod.Repository.Tests</c> writes the page.</remarks>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ChecklistAttribute(params string[] numbers) : Attribute
{
    /// <summary>For example P1 or 26.</summary>
    public IReadOnlyList<string> Numbers => numbers;
}

/// <summary>Lists this test in tests/scenarios.md, under the headings with these numbers.</summary>
/// <remarks><c>SYNOD_APPROVE=1 dotnet test tests/Synod.Repository.Tests</c> writes the page.</remarks>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ScenarioAttribute(params string[] numbers) : Attribute
{
    /// <summary>For example L1 or T4.</summary>
    public IReadOnlyList<string> Numbers => numbers;
}

/// <summary>Lists this test in tests/claims.md, under the headings with these numbers.</summary>
/// <remarks><c>SYNOD_APPROVE=1 dotnet test tests/Synod.Repository.Tests</c> writes the page.</remarks>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ClaimAttribute(params string[] numbers) : Attribute
{
    /// <summary>For example 7.</summary>
    public IReadOnlyList<string> Numbers => numbers;
}
