/// The keys and signatures that OpenSSL has, and BoringSSL may lack.
extension ChainCase {
    static var algorithms: [Self] { signatures + keysOfCAs + supportedForgeries }

    private static let rsa = ["rsa:2048"]

    private static var signatures: [Self] {
        let pss = "rsa_padding_mode:pss"
        let fitting = [pss, "rsa_pss_saltlen:digest"]
        return [
            chains(key: rsa, options: fitting),
            chains(key: rsa, hash: "sha512", options: fitting),
            chains(key: rsa, options: [pss, "rsa_pss_saltlen:max"], lacking: "a salt of 222 bytes instead of 32"),
            chains(key: rsa, options: [pss, "rsa_pss_saltlen:20"], lacking: "a salt of 20 bytes"),
            chains(key: rsa, options: fitting + ["rsa_mgf1_md:sha384"], lacking: "a different hash for MGF1"),
            chains(key: rsa, hash: "sha224", options: fitting, lacking: "RSA-PSS and a hash other than"),
            chains(key: rsa, hash: "sha3-256", lacking: "is signed with RSA and SHA3-256"),
        ].flatMap(\.self)
    }

    private static var keysOfCAs: [Self] {
        [
            chains(key: curve("secp521r1")),
            chains(key: ["ed25519"]),
            chains(key: curve("brainpoolP256r1"), lacking: "has a key of the type brainpoolP256r1"),
            chains(key: curve("secp256k1"), lacking: "has a key of the type secp256k1"),
            chains(key: curve("brainpoolP320r1"), lacking: "OID 1.3.36.3.3.2.8.1.1.9"),
            chains(key: ["ed448"], lacking: "has a key of the type Ed448"),
            chains(key: ["rsa-pss"], lacking: "has a key of the type RSA-PSS"),
        ].flatMap(\.self)
    }

    /// A wrong signature must not be blamed on an algorithm that works.
    private static var supportedForgeries: [Self] {
        let fitting = ["rsa_padding_mode:pss", "rsa_pss_saltlen:digest"]
        let schemes: [([String], [String])] = [(rsa, []), (rsa, fitting), (curve("secp384r1"), []), (["ed25519"], [])]
        return schemes.map { key, options in
            let root = CertificateRecipe.root.changed { $0.subject.algorithm = key }
            var forged = CertificateRecipe.server.issued(by: root).with("authorityKeyIdentifier", "none")
            forged.issuer?.key = "impostor"
            forged.signatureOptions = options
            return Self("forged with \(key + options)", trusted: [root], sent: [forged], cause: "does not match")
        }
    }

    private static func curve(_ name: String) -> [String] { ["ec", "-pkeyopt", "ec_paramgen_curve:\(name)"] }

    /// A CA with this key signs a server or another CA, in each place of a chain.
    private static func chains(
        key: [String],
        hash: String = "sha256",
        options: [String] = [],
        lacking cause: String? = nil
    ) -> [Self] {
        let root = CertificateRecipe.root.changed { $0.subject.algorithm = key }
        let middle = root.changed { $0.subject.name = "middle" }.issued(by: .intermediate)
        func signed(_ recipe: CertificateRecipe, by issuer: CertificateRecipe) -> CertificateRecipe {
            var recipe = recipe.issued(by: issuer)
            recipe.hash = hash
            recipe.signatureOptions = options
            return recipe
        }
        func chain(_ place: String, trusted: CertificateRecipe, sent: [CertificateRecipe]) -> Self {
            let name = "\(place), \(key + [hash] + options)"
            let difference: Difference = key == rsa ? .signatureAlgorithm : .keyAlgorithm
            return Self(name, trusted: [trusted], sent: sent, cause: cause, difference: cause == nil ? nil : difference)
        }
        let server = CertificateRecipe.server
        return [
            chain("a root", trusted: root, sent: [signed(server, by: root)]),
            chain(
                "above a CA",
                trusted: root,
                sent: [server.issued(by: .intermediate), signed(.intermediate, by: root)]
            ),
            chain("an anchor", trusted: middle, sent: [signed(server, by: middle)]),
            chain("a CA from the server", trusted: .intermediate, sent: [signed(server, by: middle), middle]),
        ]
    }
}
