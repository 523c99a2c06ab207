ARG REGISTRY
FROM ${REGISTRY}/postgres
COPY index.cgi /www/cgi-bin/
EXPOSE 8000
CMD ["sh", "-c", "trap exit TERM; httpd -f -p 8000 -h /www & wait"]
