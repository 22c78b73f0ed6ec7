using System.Security.Cryptography;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Stryker.Abstractions;

namespace Synod.Mutants;

/// <summary>A mutation that Stryker.NET proposes.</summary>
/// <param name="Project">The project that has the file.</param>
/// <param name="Mutation">The original code and its replacement.</param>
/// <param name="Key">A hash of file, member and change. It stays the same when lines move.</param>
internal sealed record Candidate(MutatedProject Project, Mutation Mutation, string Key)
{
    private const int KeyLength = 8;

    public string File => Mutation.OriginalNode.SyntaxTree.FilePath;

    public int Line => Mutation.OriginalNode.GetLocation().GetLineSpan().StartLinePosition.Line + 1;

    public static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..KeyLength];

    public static string OneLine(SyntaxNode node) =>
        string.Join(' ', node.ToString().Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    public static string MemberOf(SyntaxNode node) => node.FirstAncestorOrSelf<MemberDeclarationSyntax>() switch
    {
        MethodDeclarationSyntax method => method.Identifier.Text,
        PropertyDeclarationSyntax property => property.Identifier.Text,
        FieldDeclarationSyntax field => field.Declaration.Variables[0].Identifier.Text,
        _ => node.FirstAncestorOrSelf<TypeDeclarationSyntax>()?.Identifier.Text ?? "",
    };

    public bool Is(SyntaxNode node, SyntaxNode replacement) =>
        node == Mutation.OriginalNode && OneLine(replacement) == OneLine(Mutation.ReplacementNode);
}
