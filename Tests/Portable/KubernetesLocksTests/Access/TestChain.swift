/// Certificates made for these tests, valid from 2020 to 2120. Those of servers are for `api.test`, `proxy.test` and
/// 192.0.2.1.
enum TestChain: Sendable {
    /// Self-signed.
    case root
    /// A CA below ``root``.
    case intermediate
    /// A second CA below ``root``.
    case sibling
    /// A CA that expired in 2021.
    case expiredCA
    /// Issued by ``intermediate``.
    case server
    /// Like ``server``, but expired in 2021.
    case expiredServer
    /// Like ``server``, but made for clients.
    case clientOnlyServer
    /// Issued by ``sibling``.
    case siblingServer
    /// Issued by ``expiredCA``.
    case orphanedServer
    /// Issued by ``server``, which is no CA.
    case forgedServer

    /// The key of all servers.
    static let key = """
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIHPnz4e4Khl/JwE0W8Ly9LqKvIeHB9LWogGkbHIXdpPLoAoGCCqGSM49
        AwEHoUQDQgAEsLwY2IIFbmvv8jgC9X1V+zPmqw3w9z4xapjOrCJ3i/5xpqZit52d
        k3yRB84Su6i0pZ2OvHkT7g2XGUHGoRwgKA==
        -----END EC PRIVATE KEY-----
        """

    var pem: String {
        switch self {
        case .root:
            """
            -----BEGIN CERTIFICATE-----
            MIIBYzCCAQqgAwIBAgIUMEJfb79j8POCOCarODTYVk/beckwCgYIKoZIzj0EAwIw
            DzENMAsGA1UEAwwEcm9vdDAgFw0yMDAxMDEwMDAwMDBaGA8yMTIwMDEwMTAwMDAw
            MFowDzENMAsGA1UEAwwEcm9vdDBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABHjC
            tIptHgvf12VX9eD5ouXAEHscvF8WAlfbq0ZY6/pXmerm9ETzBnbH6nk38Hm0UELD
            2uDBjAkPEweHODZR1C2jQjBAMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/BAQD
            AgIEMB0GA1UdDgQWBBTPzsBSTt3A6R3bUvYZ8pwlONmIfzAKBggqhkjOPQQDAgNH
            ADBEAiAwjSTAvIjvK/4dGHzuZtsH0NoLzLiwj/jnvoyKdGfttAIge/LeFw4K7oCq
            ZxYQhk3onOnjUDrNZmGDCn6NL5e//D4=
            -----END CERTIFICATE-----
            """
        case .intermediate:
            """
            -----BEGIN CERTIFICATE-----
            MIIBjjCCATOgAwIBAgIUcawzXjmIfF3XGpKIw7wTZmb/NO0wCgYIKoZIzj0EAwIw
            DzENMAsGA1UEAwwEcm9vdDAgFw0yMDAxMDEwMDAwMDBaGA8yMTIwMDEwMTAwMDAw
            MFowFzEVMBMGA1UEAwwMaW50ZXJtZWRpYXRlMFkwEwYHKoZIzj0CAQYIKoZIzj0D
            AQcDQgAEhk2Sc3FynRcARjlk43yRIhPU/smRbLUYMrrTO3lUrgI/QuvzVWqtxQIA
            meNkuwpaG3vZFqhC5mjFM5AHdKwme6NjMGEwDwYDVR0TAQH/BAUwAwEB/zAOBgNV
            HQ8BAf8EBAMCAgQwHQYDVR0OBBYEFMZ0Oi8pDbCJXUg5VR6Uklq0JpJLMB8GA1Ud
            IwQYMBaAFM/OwFJO3cDpHdtS9hnynCU42Yh/MAoGCCqGSM49BAMCA0kAMEYCIQCn
            SFRAy9ZrQnHgX8YKzeP7FGQL7BAG5kZKZkMl/7DG0QIhAP5qysUEuSRnxyWMdHTX
            JfTjzz8ZOlFX8YilshzByZEa
            -----END CERTIFICATE-----
            """
        case .sibling:
            """
            -----BEGIN CERTIFICATE-----
            MIIBiDCCAS6gAwIBAgIUCV0hXbhephPSLWvdj15JRdw3b8QwCgYIKoZIzj0EAwIw
            DzENMAsGA1UEAwwEcm9vdDAgFw0yMDAxMDEwMDAwMDBaGA8yMTIwMDEwMTAwMDAw
            MFowEjEQMA4GA1UEAwwHc2libGluZzBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
            BBLGqUPDsMApDpFxjEaV4TEUXfH+7HaJjIOIiaXHjNmPijI1TTZlgy7SlUEu8X+M
            FabRoftRBKhvc/KMgo43XAqjYzBhMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/
            BAQDAgIEMB0GA1UdDgQWBBQO9FiZxcHorOdhtVwLW8KEwdcMpTAfBgNVHSMEGDAW
            gBTPzsBSTt3A6R3bUvYZ8pwlONmIfzAKBggqhkjOPQQDAgNIADBFAiEAqEGRDuJQ
            +Wo+2d6B1Ix6TkbGEBQhpvT49Ad8qWeZAkQCIEOKeTSekC/EwbaWdo+FmWvh1vMM
            ztq5OboKaHI6csu0
            -----END CERTIFICATE-----
            """
        case .expiredCA:
            """
            -----BEGIN CERTIFICATE-----
            MIIBiTCCAS6gAwIBAgIUbuLxL8igK1I+KO/ZLoMP3OPCHDowCgYIKoZIzj0EAwIw
            DzENMAsGA1UEAwwEcm9vdDAeFw0yMDAxMDEwMDAwMDBaFw0yMTAxMDEwMDAwMDBa
            MBQxEjAQBgNVBAMMCWV4cGlyZWRDQTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IA
            BFPAV5PEtxHevs4wAQUpPNMVxFx+Ck+OJXH/Cxe2Kir2eCqoPJfJ29RZmfbjhxV/
            4ggvH5BAM35qFZn9SzUtRrajYzBhMA8GA1UdEwEB/wQFMAMBAf8wDgYDVR0PAQH/
            BAQDAgIEMB0GA1UdDgQWBBTy2SBjzreuH7SqHdxSr6Tz1H9jqjAfBgNVHSMEGDAW
            gBTPzsBSTt3A6R3bUvYZ8pwlONmIfzAKBggqhkjOPQQDAgNJADBGAiEAg3gfWweJ
            HkOwBoZVezip0ZMPebih146MQ9nRVA6vt0wCIQCarUr4BBwNCMGP6HGolX9JZFVN
            MUUPKyoQNZs6EZ0SwA==
            -----END CERTIFICATE-----
            """
        case .server:
            """
            -----BEGIN CERTIFICATE-----
            MIIBtzCCAV2gAwIBAgIUVVEUVqiuuhVdhuVaqw4xLW0JRiwwCgYIKoZIzj0EAwIw
            FzEVMBMGA1UEAwwMaW50ZXJtZWRpYXRlMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAw
            MTAxMDAwMDAwWjARMQ8wDQYDVQQDDAZzZXJ2ZXIwWTATBgcqhkjOPQIBBggqhkjO
            PQMBBwNCAASwvBjYggVua+/yOAL1fVX7M+arDfD3PjFqmM6sIneL/nGmpmK3nZ2T
            fJEHzhK7qLSlnY68eRPuDZcZQcahHCAoo4GKMIGHMCUGA1UdEQQeMByCCGFwaS50
            ZXN0ggpwcm94eS50ZXN0hwTAAAIBMAkGA1UdEwQCMAAwEwYDVR0lBAwwCgYIKwYB
            BQUHAwEwHQYDVR0OBBYEFKLI0k9Vx0pDIsv09NCAltV68cdfMB8GA1UdIwQYMBaA
            FMZ0Oi8pDbCJXUg5VR6Uklq0JpJLMAoGCCqGSM49BAMCA0gAMEUCIEE6L2gSocUV
            oea2gN3EnGUXQNNNizDFQ8eO22yco2KoAiEA+klW2yQc9LLlm4fSV6r9au6QKxhk
            Q2RW6br9+k5xJE8=
            -----END CERTIFICATE-----
            """
        case .expiredServer:
            """
            -----BEGIN CERTIFICATE-----
            MIIBvDCCAWKgAwIBAgIUYvRDbIM6NbHJTbymuzcqL9rvLVEwCgYIKoZIzj0EAwIw
            FzEVMBMGA1UEAwwMaW50ZXJtZWRpYXRlMB4XDTIwMDEwMTAwMDAwMFoXDTIxMDEw
            MTAwMDAwMFowGDEWMBQGA1UEAwwNZXhwaXJlZFNlcnZlcjBZMBMGByqGSM49AgEG
            CCqGSM49AwEHA0IABLC8GNiCBW5r7/I4AvV9Vfsz5qsN8Pc+MWqYzqwid4v+caam
            YrednZN8kQfOEruotKWdjrx5E+4NlxlBxqEcICijgYowgYcwJQYDVR0RBB4wHIII
            YXBpLnRlc3SCCnByb3h5LnRlc3SHBMAAAgEwCQYDVR0TBAIwADATBgNVHSUEDDAK
            BggrBgEFBQcDATAdBgNVHQ4EFgQUosjST1XHSkMiy/T00ICW1Xrxx18wHwYDVR0j
            BBgwFoAUxnQ6LykNsIldSDlVHpSSWrQmkkswCgYIKoZIzj0EAwIDSAAwRQIgEAHt
            owc3WedLBSgN3tD5bF/uF/AfkX1U2YQZDZfBE7UCIQDaMK1WfbNRVjIhNk+ma0/s
            KWCyky2aA3OV8lGcLI2u/w==
            -----END CERTIFICATE-----
            """
        case .clientOnlyServer:
            """
            -----BEGIN CERTIFICATE-----
            MIIBwjCCAWegAwIBAgIUccXgGJTil2h2HWmmXIEVwZBOnGowCgYIKoZIzj0EAwIw
            FzEVMBMGA1UEAwwMaW50ZXJtZWRpYXRlMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAw
            MTAxMDAwMDAwWjAbMRkwFwYDVQQDDBBjbGllbnRPbmx5U2VydmVyMFkwEwYHKoZI
            zj0CAQYIKoZIzj0DAQcDQgAEsLwY2IIFbmvv8jgC9X1V+zPmqw3w9z4xapjOrCJ3
            i/5xpqZit52dk3yRB84Su6i0pZ2OvHkT7g2XGUHGoRwgKKOBijCBhzAlBgNVHREE
            HjAcgghhcGkudGVzdIIKcHJveHkudGVzdIcEwAACATAJBgNVHRMEAjAAMBMGA1Ud
            JQQMMAoGCCsGAQUFBwMCMB0GA1UdDgQWBBSiyNJPVcdKQyLL9PTQgJbVevHHXzAf
            BgNVHSMEGDAWgBTGdDovKQ2wiV1IOVUelJJatCaSSzAKBggqhkjOPQQDAgNJADBG
            AiEAokpNEl1utTRNXSN25R1yxh1QjkllScj8+DScxiqogFUCIQCuFjCjyb2Nl8Vp
            kM0IIIRqSCD/x8xg2/Xlb+n7xdfJ9A==
            -----END CERTIFICATE-----
            """
        case .siblingServer:
            """
            -----BEGIN CERTIFICATE-----
            MIIBuTCCAV+gAwIBAgIUbaafeoC+uxdVT52OGYXovLidyN4wCgYIKoZIzj0EAwIw
            EjEQMA4GA1UEAwwHc2libGluZzAgFw0yMDAxMDEwMDAwMDBaGA8yMTIwMDEwMTAw
            MDAwMFowGDEWMBQGA1UEAwwNc2libGluZ1NlcnZlcjBZMBMGByqGSM49AgEGCCqG
            SM49AwEHA0IABLC8GNiCBW5r7/I4AvV9Vfsz5qsN8Pc+MWqYzqwid4v+caamYred
            nZN8kQfOEruotKWdjrx5E+4NlxlBxqEcICijgYowgYcwJQYDVR0RBB4wHIIIYXBp
            LnRlc3SCCnByb3h5LnRlc3SHBMAAAgEwCQYDVR0TBAIwADATBgNVHSUEDDAKBggr
            BgEFBQcDATAdBgNVHQ4EFgQUosjST1XHSkMiy/T00ICW1Xrxx18wHwYDVR0jBBgw
            FoAUDvRYmcXB6KznYbVcC1vChMHXDKUwCgYIKoZIzj0EAwIDSAAwRQIhAMk5S/4u
            ZecLmk3pa6zMqEdFUP9Au55/VcMGUC+wG/uhAiBPecISWammcE7rh/JjD6IxFDfB
            lEJ1lujpbKJEXr1hbw==
            -----END CERTIFICATE-----
            """
        case .orphanedServer:
            """
            -----BEGIN CERTIFICATE-----
            MIIBvDCCAWKgAwIBAgIUEF+2FGHsQ39/9gpficNwssOBJPowCgYIKoZIzj0EAwIw
            FDESMBAGA1UEAwwJZXhwaXJlZENBMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAwMTAx
            MDAwMDAwWjAZMRcwFQYDVQQDDA5vcnBoYW5lZFNlcnZlcjBZMBMGByqGSM49AgEG
            CCqGSM49AwEHA0IABLC8GNiCBW5r7/I4AvV9Vfsz5qsN8Pc+MWqYzqwid4v+caam
            YrednZN8kQfOEruotKWdjrx5E+4NlxlBxqEcICijgYowgYcwJQYDVR0RBB4wHIII
            YXBpLnRlc3SCCnByb3h5LnRlc3SHBMAAAgEwCQYDVR0TBAIwADATBgNVHSUEDDAK
            BggrBgEFBQcDATAdBgNVHQ4EFgQUosjST1XHSkMiy/T00ICW1Xrxx18wHwYDVR0j
            BBgwFoAU8tkgY863rh+0qh3cUq+k89R/Y6owCgYIKoZIzj0EAwIDSAAwRQIhAMXt
            oYsAHaxczECwscYCgBwPpireuUQ8u8/PUP9jYbkLAiA0I7U6RhBmS2YsaFvH4lHa
            VrtcIJk5xQXfwUOWpTI7aA==
            -----END CERTIFICATE-----
            """
        case .forgedServer:
            """
            -----BEGIN CERTIFICATE-----
            MIIBlTCCATqgAwIBAgIUBKUseVbeP1O1rjpKWvi7OoFfw2cwCgYIKoZIzj0EAwIw
            ETEPMA0GA1UEAwwGc2VydmVyMCAXDTIwMDEwMTAwMDAwMFoYDzIxMjAwMTAxMDAw
            MDAwWjAXMRUwEwYDVQQDDAxmb3JnZWRTZXJ2ZXIwWTATBgcqhkjOPQIBBggqhkjO
            PQMBBwNCAASwvBjYggVua+/yOAL1fVX7M+arDfD3PjFqmM6sIneL/nGmpmK3nZ2T
            fJEHzhK7qLSlnY68eRPuDZcZQcahHCAoo2gwZjAlBgNVHREEHjAcgghhcGkudGVz
            dIIKcHJveHkudGVzdIcEwAACATAJBgNVHRMEAjAAMBMGA1UdJQQMMAoGCCsGAQUF
            BwMBMB0GA1UdDgQWBBSiyNJPVcdKQyLL9PTQgJbVevHHXzAKBggqhkjOPQQDAgNJ
            ADBGAiEAk7Pjqrg53/1m8fPNPnoW8aa0JFIK+r6YTI+RjmaaXIwCIQC8OZEQu8CH
            rJ13UGeX9fKsCAf6v4fMb7c8zAi1V/rqZA==
            -----END CERTIFICATE-----
            """
        }
    }
}
